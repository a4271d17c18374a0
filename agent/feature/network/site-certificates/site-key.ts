// @peculiar/x509 2.2 wants this polyfill loaded before it.
import 'reflect-metadata'
import { PemConverter, Pkcs10CertificateRequestGenerator, SubjectAlternativeNameExtension } from '@peculiar/x509'
import type { KeyKind } from './annotations.ts'

/** A fresh key for some names: each certificate gets its own. */
export class SiteKey {
  private constructor(
    readonly names: readonly string[],
    readonly pair: CryptoKeyPair,
    readonly pem: string,
  ) {}

  static async make(kind: KeyKind, names: readonly string[]): Promise<SiteKey> {
    const [family, size] = kind.split(' ')
    const algorithm =
      family === 'RSA'
        ? {
            name: 'RSASSA-PKCS1-v1_5',
            hash: 'SHA-256',
            modulusLength: Number(size),
            publicExponent: Uint8Array.of(1, 0, 1),
          }
        : { name: 'ECDSA', namedCurve: `P-${size}` }
    const pair = (await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify'])) as CryptoKeyPair
    return new SiteKey(
      names,
      pair,
      `${PemConverter.encode(await crypto.subtle.exportKey('pkcs8', pair.privateKey), 'PRIVATE KEY')}\n`,
    )
  }

  /** Empty where no name fits into the 64 characters of a common name. */
  get subject(): { CN: string[] }[] {
    return this.names
      .filter(({ length }) => length <= 64)
      .slice(0, 1)
      .map((name) => ({ CN: [name] }))
  }

  get alternativeNames(): SubjectAlternativeNameExtension {
    return new SubjectAlternativeNameExtension(
      this.names.map((value) => ({ type: 'dns' as const, value })),
      this.subject.length === 0,
    )
  }

  /** PKCS #10, DER. */
  async request(): Promise<Buffer> {
    const signingAlgorithm = { name: this.pair.privateKey.algorithm.name, hash: 'SHA-256' }
    const asked = { name: this.subject, keys: this.pair, signingAlgorithm, extensions: [this.alternativeNames] }
    return Buffer.from((await Pkcs10CertificateRequestGenerator.create(asked, crypto)).rawData)
  }
}
