# Settings for the regdns service on this machine. Variables in /etc/regdns/environment override this file; the
# package creates that file if other programs already use the default ports.
dns: [127.0.0.1:53, 127.0.0.1:5354]
data-dir: /var/lib/regdns

