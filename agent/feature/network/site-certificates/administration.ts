import { randomBytes } from 'node:crypto'
import { isReason } from '../../../../api/object/api-error.ts'
import { configmaps, secrets } from '../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../api/schema/generated/types/core-v1.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import { Account } from './acme-account.ts'
import { ownIssuer } from './annotations.ts'
import { openProvider } from './dns/open.ts'
import { isDnsName, privateDomains, withoutWildcard } from './names.ts'
import type { CertificateOptions } from './options.ts'
import type { NewIssuer } from './rpc.ts'
import { issuedLabel, storedCertificateIn } from './secret.ts'
import { authoritySettings, domainsIn, issuerOf, issuerSchema, issuerSecretOf, issuerSecrets } from './settings.ts'
import type { CertificateListing, Trust } from './shared/listing.ts'
import { SiteCa } from './site-ca.ts'
import { SiteKey } from './site-key.ts'

/** Reads from this node's cache, which works without quorum. */
const asKnownHere = { resourceVersion: '0' }

/** Serves `skein certificate`. Each method throws an error with a message for the user. */
export class Administration {
  readonly #options: CertificateOptions

  constructor(options: CertificateOptions) {
    this.#options = options
  }

  async trust(): Promise<Trust> {
    const { authority, clusterDomain, clock } = this.#options
    const domains = domainsIn(await this.#settings(asKnownHere))
    const { pem } = await SiteCa.of(authority, { domains, clusterDomain }, clock.nowMs())
    return { certificate: pem, domains: [...privateDomains, ...domains] }
  }

  async list(): Promise<CertificateListing> {
    const { client } = this.#options
    const issuers = await client
      .resource(secrets, settingsNamespace)
      .list({ ...asKnownHere, fieldSelector: `type=${issuerSecrets.type}` })
    const issued = await client.resource(secrets).list({ ...asKnownHere, labelSelector: issuedLabel })
    return {
      issuers: issuers.items.map(issuerOf).map(({ name, server, domains, namespaces, dns }) => ({
        name,
        server,
        domains,
        namespaces,
        dns: dns?.provider,
      })),
      certificates: issued.items.flatMap((object) => {
        const held = storedCertificateIn(object)
        const secret = `${object.metadata!.namespace}/${object.metadata!.name}`
        return held
          ? [
              {
                secret,
                names: held.names,
                signer: held.signer,
                issuer: held.issuer,
                ends: new Date(held.endMs).toISOString(),
              },
            ]
          : []
      }),
    }
  }

  async allow({ name, isAllowed }: { name: string; isAllowed: boolean }): Promise<{ domains: string[] }> {
    const domain = domainOf(name)
    const before = await this.#settings()
    if (!isAllowed && !domainsIn(before).includes(domain))
      throw new Error(`${domain} is not among the domains that were added by skein certificate add-domain`)
    const domains = [...domainsIn(before).filter((other) => other !== domain), ...(isAllowed ? [domain] : [])]
    const resource = this.#options.client.resource(configmaps, settingsNamespace)
    const data = { domains: domains.join('\n') }
    await (before
      ? resource.update({ ...before, data })
      : resource.create({ metadata: { name: authoritySettings }, data }))
    return { domains }
  }

  /** Registers the account and writes a test record at once, so that the administrator sees any error. */
  async addIssuer(asked: NewIssuer, signal: AbortSignal): Promise<void> {
    const { name } = asked
    if (!isDnsName(name) || name === ownIssuer)
      throw new Error(
        `${name}: an issuer's name must consist of lower-case letters, digits and '-', and must not be ${ownIssuer}`,
      )
    const issuer = {
      ...asked,
      domains: asked.domains.map(domainOf),
      accountKey: (await SiteKey.make('ECDSA 256', [])).pem,
    }
    if (issuer.dns || issuer.namespaces) issuerSchema.read(issuerSecretOf(issuer).stringData!)
    const resource = this.#options.client.resource(secrets, settingsNamespace)
    await resource.create(issuerSecretOf(issuer), { dryRun: true }).catch((error) => {
      throw isReason(error, 'AlreadyExists')
        ? new Error(`${name} already exists: run skein certificate remove-issuer ${name} first`)
        : error
    })
    if (issuer.dns) {
      const add = openProvider(issuer.dns)
      for (const domain of issuer.domains) await (await add(domain, randomBytes(32).toString('base64url'))).remove()
    }
    await Account.open(issuer, signal, asked)
    await resource.create(issuerSecretOf(issuer))
  }

  async removeIssuer({ name }: { name: string }): Promise<void> {
    const { issuers } = await this.list()
    if (!issuers.some((issuer) => issuer.name === name))
      throw new Error(`there is no issuer ${name}: skein certificate list shows them`)
    await this.#options.client.resource(secrets, settingsNamespace).delete(issuerSecrets.prefix + name)
  }

  async #settings(read = {}): Promise<ConfigMap | undefined> {
    const fieldSelector = `metadata.name=${authoritySettings}`
    return (await this.#options.client.resource(configmaps, settingsNamespace).list({ ...read, fieldSelector }))
      .items[0]
  }
}

function domainOf(text: string): string {
  const domain = withoutWildcard(text.trim().toLowerCase()).replace(/^\.|\.$/g, '')
  if (isDnsName(domain)) return domain
  throw new Error(`${text}: expected a domain such as shop.example.org`)
}
