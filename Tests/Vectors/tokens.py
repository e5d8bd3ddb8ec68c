#!/usr/bin/env python3
"""Makes tokens.json: keys, and tokens by PyJWT with what is to be said of them. Needs `pip install pyjwt cryptography`.

Every run makes new keys. A token with a fault names a part of the reason that the log shall have."""
import base64, json, os
import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa

NOW = 1_800_000_000
SECRET = 'a secret of more than thirty-two octets'
GOOD = {'namespace': 'team'}
private = {
    'rs256': rsa.generate_private_key(65537, 2048), 'es256': ec.generate_private_key(ec.SECP256R1()),
    'es384': ec.generate_private_key(ec.SECP384R1()), 'eddsa': ed25519.Ed25519PrivateKey.generate()}
stranger = ec.generate_private_key(ec.SECP256R1())
names = {'rs256': 'RS256', 'es256': 'ES256', 'es384': 'ES384', 'eddsa': 'EdDSA'}


def pem(key):
    return key.public_key().public_bytes(
        serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo).decode()


def web_key(name, **more):
    algorithm = jwt.algorithms.get_default_algorithms()[names[name]]
    return {**json.loads(algorithm.to_jwk(private[name].public_key())), 'kid': name, **more}


def b64(octets): return base64.urlsafe_b64encode(octets).rstrip(b'=').decode()


secret = {'kty': 'oct', 'kid': 'shared', 'k': b64(SECRET.encode()), 'alg': 'HS256'}
files = {name: pem(key) for name, key in private.items()}
files['two'] = pem(stranger) + '# the next one\n' + files['es256']
files['set'] = json.dumps({'keys': [
    web_key('rs256', use='sig', alg='RS256'), web_key('es256', key_ops=['verify']), web_key('es384'),
    web_key('eddsa'), secret, {'kty': 'later', 'kid': 'x'}, web_key('rs256', kid='sealing', use='enc')]})
files['one'] = json.dumps(web_key('es256'))

tokens = []


def add(title, keys, token, namespace=None, fault=None):
    tokens.append({'title': title, 'keys': keys, 'token': token, 'namespace': namespace, 'fault': fault})


def made(claims, key=SECRET, algorithm='HS256', **head): return jwt.encode(claims, key, algorithm, headers=head or None)


for name, key in private.items():
    token = made(GOOD, key, names[name])
    add(names[name], name, token, 'team')
    add(names[name] + ' without an id, a set of keys', 'set', token, 'team')
    add(names[name] + ' by its id', 'set', made(GOOD, key, names[name], kid=name), 'team')
    add(names[name] + ' by the id of another key', 'set', made(GOOD, key, names[name], kid='shared'), fault='algorithm')
    add(names[name] + ' with an id, a key without', name, made(GOOD, key, names[name], kid='other'), 'team')
    add(names[name] + ', a public key as the secret', name,
        jwt.api_jws.PyJWS().encode(json.dumps(GOOD).encode(), b64(pem(key).encode()), 'HS256'), fault='algorithm')
add('the second key of a file', 'two', made(GOOD, private['es256'], 'ES256'), 'team')
add('a key alone', 'one', made(GOOD, private['es256'], 'ES256', kid='es256'), 'team')
add('a key for other uses', 'set', made(GOOD, private['rs256'], 'RS256', kid='sealing'), fault='no configured key has the ID')
add('a stranger with a known id', 'set', made(GOOD, stranger, 'ES256', kid='es256'), fault='signature')
add('a secret of a set', 'set', made(GOOD, kid='shared'), 'team')

add('HS256', 'secret', made(GOOD), 'team')
add('other claims', 'secret', made({**GOOD, 'aud': ['x'], 'iss': 'y', 'iat': NOW + 9, 'sub': 'z'}), 'team')
add('a name of other letters', 'secret', made({'namespace': 'größe/東'}), 'größe/東')
add('another secret', 'secret', made(GOOD, SECRET + '!'), fault='signature')
add('HS384', 'secret', made(GOOD, algorithm='HS384'), fault='algorithm')
add('HS512', 'secret', made(GOOD, algorithm='HS512'), fault='algorithm')
add('no signature', 'secret', made(GOOD, None, 'none'), fault='algorithm')
add('extensions', 'secret', made(GOOD, crit=['b64'], b64=True), fault='crit')
for claim, value, fault in [
        ('exp', NOW + 1, None), ('exp', NOW + 0.5, None), ('exp', NOW, 'expired'), ('exp', NOW - 0.5, 'expired 1 s'),
        ('exp', 0, 'expired'), ('exp', -1, 'expired'), ('exp', 1e300, None), ('nbf', NOW, None), ('nbf', NOW - 1, None),
        ('nbf', NOW + 0.5, 'not valid for another 1 s'), ('nbf', 1e300, 'not valid for another')]:
    add(f'{claim} {value}', 'secret', made({**GOOD, claim: value}), None if fault else 'team', fault)
for claim in 'exp', 'nbf':
    for value in '1', None, True, [1], {}:
        body = json.dumps({**GOOD, claim: value}).encode()
        add(f'{claim} {value!r}, a secret', 'secret', jwt.api_jws.PyJWS().encode(body, SECRET),
            fault=f'{claim} claim')
        add(f'{claim} {value!r}, a public key', 'es256', jwt.api_jws.PyJWS().encode(body, private['es256'], 'ES256'),
            fault=f'{claim} claim')
for value in 5, None, '', True, ['team'], {'a': 1}:
    add(f'namespace {value!r}', 'secret', made({'namespace': value}), fault='namespace claim')
add('iss and aud', 'secret', made({**GOOD, 'iss': 'regdns', 'aud': ['other', 'regdns']}), 'team')
add('no namespace', 'secret', made({'sub': 'team', 'Namespace': 'team'}), fault='namespace claim')
for title, body in [
        ('a name twice', b'{"namespace":"a","namespace":"b"}'), ('a list', b'["namespace"]'), ('no JSON', b'{'),
        ('no UTF-8', b'{"namespace":"\xff"}'), ('nothing', b'')]:
    add('body: ' + title, 'secret', jwt.api_jws.PyJWS().encode(body, SECRET), fault='not a JWT')

with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), 'tokens.json'), 'w') as out:
    json.dump({'now': NOW, 'secret': SECRET, 'files': files, 'tokens': tokens}, out, indent=1, ensure_ascii=False)
    out.write('\n')
