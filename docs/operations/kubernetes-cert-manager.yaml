# Certificates from cert-manager, as an alternative to the secret of kubernetes.yaml; see kubernetes.md.

# One certificate for all instances. Peers are verified by its name, not by their address.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: orders
spec:
  secretName: orders-tls
  dnsNames: [orders]
  duration: 2160h # 90 days
  usages: [digital signature, server auth, client auth] # each instance is both server and client
  privateKey: {encoding: PKCS8, rotationPolicy: Always}
  issuerRef: {name: orders-ca}
---
# The service's CA. To use an existing issuer, name it above and remove the remaining resources.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: orders-ca
spec:
  ca: {secretName: orders-ca}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: orders-ca
spec:
  isCA: true
  commonName: orders-ca
  secretName: orders-ca
  duration: 87600h # 10 years
  # Renewing a CA reissues no certificates, so pods keep the old ca.crt until their own certificate is renewed.
  # If the old CA expires first, new connections fail. `cmctl renew orders` repairs that.
  renewBefore: 8760h # 1 year; must exceed the 90 days of the certificates it signs
  privateKey:
    algorithm: ECDSA
    size: 256
    rotationPolicy: Never # with a new CA key, renewed pods and the others would refuse each other
  issuerRef: {name: orders-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: orders-self-signed
spec:
  selfSigned: {}
