// @peculiar/x509 2.2 wants this polyfill loaded before it.
import 'reflect-metadata'
import * as x509 from '@peculiar/x509'
import {
  algorithm,
  deriveCa,
  importKeyPem,
  type KeyedCertificate,
  randomSerial,
  validCa,
} from '../../../../mesh/identity/certificate.ts'
import { type NamePolicy, privateDomains } from './names.ts'
import type { Issued } from './secret.ts'
import type { SiteKey } from './site-key.ts'

/** For clients whose clocks are behind. */
const backdateMs = 10 * 60_000

/**
 * The CA for sites. Its key is derived from the cluster CA's, so it is not stored and survives a restore. It is a
 * separate root, which no kubeconfig, pod or node trusts.
 */
export class SiteCa {
  readonly #root: x509.X509Certificate
  readonly #key: CryptoKey

  private constructor(root: x509.X509Certificate, key: CryptoKey) {
    this.#root = root
    this.#key = key
  }

  /** False for a certificate of the site CA that was replaced after a break-in. */
  static async hasSigned(cluster: KeyedCertificate, certificatePem: string): Promise<boolean> {
    const { publicKey } = new x509.X509Certificate((await deriveCa(cluster, 'skein-sites')).certificatePem)
    return new x509.X509Certificate(certificatePem).verify({ publicKey, signatureOnly: true })
  }

  /** Its certificate has name constraints, so that trusting it does not let the cluster impersonate other sites. */
  static async of(cluster: KeyedCertificate, policy: Omit<NamePolicy, 'nodeNames'>, nowMs: number): Promise<SiteCa> {
    const derived = await deriveCa(await validCa(cluster, nowMs), 'skein-sites')
    const { publicKey, notBefore, notAfter } = new x509.X509Certificate(derived.certificatePem)
    const identifier = await x509.SubjectKeyIdentifierExtension.create(publicKey)
    // Two clusters of one name may be trusted by one browser.
    const name = [{ CN: [`Skein sites ${identifier.keyId.slice(0, 8)}`] }]
    const signingKey = await importKeyPem(derived.keyPem)
    const root = await x509.X509CertificateGenerator.create({
      serialNumber: randomSerial(),
      subject: name,
      issuer: name,
      notBefore,
      notAfter,
      publicKey,
      signingKey,
      signingAlgorithm: algorithm,
      extensions: [
        new x509.BasicConstraintsExtension(true, 0, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
        new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
        nameConstraints([...privateDomains, ...policy.domains], policy.clusterDomain),
        identifier,
      ],
    })
    return new SiteCa(root, signingKey)
  }

  get pem(): string {
    return `${this.#root.toString('pem')}\n`
  }

  /** Issues a server certificate. It does not check the names: callers must use `siteCaRefusal`. */
  async sign(key: SiteKey, nowMs: number, lifetimeMs: number): Promise<Issued> {
    const { publicKey } = key.pair
    const { digitalSignature, keyEncipherment } = x509.KeyUsageFlags
    const certificate = await x509.X509CertificateGenerator.create({
      serialNumber: randomSerial(),
      subject: key.subject,
      issuer: this.#root.subjectName,
      notBefore: new Date(nowMs - backdateMs),
      notAfter: new Date(nowMs + lifetimeMs),
      publicKey,
      signingKey: this.#key,
      signingAlgorithm: algorithm,
      extensions: [
        new x509.BasicConstraintsExtension(false, undefined, true),
        new x509.KeyUsagesExtension(
          publicKey.algorithm.name === 'ECDSA' ? digitalSignature : digitalSignature | keyEncipherment,
          true,
        ),
        new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
        await x509.AuthorityKeyIdentifierExtension.create(this.#root.publicKey),
        key.alternativeNames,
      ],
    })
    return { chain: `${certificate.toString('pem')}\n`, key: key.pem, authority: this.pem }
  }
}

/** RFC 5280, 4.2.1.10, which the library has no class for. Every address is excluded: address and mask of all zeros, IPv4 and IPv6. */
function nameConstraints(permitted: readonly string[], excluded: string): x509.Extension {
  const tags = { sequence: 0x30, permitted: 0xa0, excluded: 0xa1, dnsName: 0x82, address: 0x87 }
  const domain = (name: string) => der(tags.sequence, der(tags.dnsName, Buffer.from(name)))
  const addresses = [8, 32].map((size) => der(tags.sequence, der(tags.address, Buffer.alloc(size))))
  const value = der(
    tags.sequence,
    der(tags.permitted, ...permitted.map(domain)),
    der(tags.excluded, domain(excluded), ...addresses),
  )
  return new x509.Extension('2.5.29.30', true, new Uint8Array(value))
}

function der(tag: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts)
  const digits: number[] = []
  for (let rest = content.byteLength; rest > 0; rest >>= 8) digits.unshift(rest & 0xff)
  const length = content.byteLength < 128 ? [content.byteLength] : [0x80 | digits.length, ...digits]
  return Buffer.concat([Buffer.from([tag, ...length]), content])
}
