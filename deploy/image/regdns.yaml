# Settings of the container image. Override them with flags or variables, or mount your own file at this path.
dns: 0.0.0.0:5354
http: 0.0.0.0:8080
etcd: 0.0.0.0:2379
# Allows unauthenticated HTTP from the container's network and its published ports. regdns logs a warning about it.
insecure: true
data-dir: /var/lib/regdns
