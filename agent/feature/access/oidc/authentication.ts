import type { TokenAuthenticator } from '../../../../api/auth/authenticator.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { ApiError } from '../../../../api/object/api-error.ts'
import type { UserInfo } from '../../../../api/object/user.ts'
import { configmaps, secrets } from '../../../../api/schema/generated/resources.ts'
import type { ConfigMap, Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { createInformerOnUse } from '../../../framework/lifecycle/informer-on-use.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { decodeSecretData, settingsNamespace as namespace } from '../../../framework/settings.ts'
import type { OidcClient } from './code-flow.ts'
import type { Issuer, Issuers, IssuersOptions } from './issuers.ts'
import { clientSchema, clientSecrets, configurationKey, configurationName, configurationSchema } from './settings.ts'
import type { SignInAttempt, SingleSignOn } from './single-sign-on.ts'

export interface AuthenticationOptions extends IssuersOptions {
  localApi: LocalApi
  clusterDomain: string
  isLeader(): boolean
}

const maintenanceMs = 60_000

/** Applies the stored authentication configuration. Without an issuer, it has no timer and loads no OIDC code. */
export class Authentication implements TokenAuthenticator, SingleSignOn {
  readonly reconciler: Reconciler
  #problem: string | undefined
  #applied: ConfigMap | undefined
  #anonymousPaths: ReadonlySet<string> | undefined
  #issuers: Issuers | undefined
  readonly #informer

  constructor(private readonly options: AuthenticationOptions) {
    const { localApi, log } = options
    this.reconciler = new Reconciler({
      reconcile: () => this.#reconcile(),
      failed: (error) =>
        log.warn('the authentication configuration was not applied; trying again', { error: error.message }),
      retry: 1000,
    })
    const selection = { namespace, name: configurationName, log }
    this.#informer = createInformerOnUse(localApi.registry, localApi.client('system:skein:oidc'), configmaps, selection)
    const wake = () => this.reconciler.wake()
    this.#informer.addHandler({ added: wake, updated: wake, deleted: wake })
  }

  get issuers(): Issuer[] {
    return [...(this.#issuers?.byUrl.values() ?? [])]
  }

  async authenticate(token: string): Promise<UserInfo | undefined> {
    return this.#issuers?.authenticate(token)
  }

  allowsAnonymous(path: string): boolean {
    return this.#anonymousPaths?.has(path) ?? true
  }

  /** What is wrong with the stored settings. */
  problems(): string[] {
    if (this.#problem) return [`ConfigMap ${configurationName}: ${this.#problem}`]
    return [...this.#clients()].flatMap(([name, client]) =>
      typeof client === 'string' ? `Secret ${clientSecrets.prefix}${name}: ${client}` : [],
    )
  }

  names(): string[] {
    return [...this.#clients()].flatMap(([name, client]) => (typeof client === 'string' ? [] : name))
  }

  async begin(name: string, redirectUri: string): Promise<SignInAttempt> {
    const client = this.#clients().get(name)
    if (typeof client !== 'object')
      throw new ApiError(404, 'NotFound', 'this provider is no longer configured: reload the page')
    return (await import('./code-flow.ts')).beginSignIn(client, redirectUri, this.options.clock)
  }

  async stop(): Promise<void> {
    this.#informer.stop()
    await this.reconciler.stop()
    await this.#issuers?.configure([])
  }

  async #reconcile(): Promise<number | undefined> {
    const { localApi, clusterDomain, isLeader } = this.options
    const object = localApi.registry.view().get(configmaps, namespace, configurationName)?.object as
      | ConfigMap
      | undefined
    if (!Bun.deepEquals(object, this.#applied)) {
      const inspection = object && configurationSchema(clusterDomain).inspect(object.data)
      const { jwt = [], anonymousPaths } = inspection?.values[configurationKey] ?? {}
      if (jwt.length > 0) this.#issuers ??= new (await import('./issuers.ts')).Issuers(this.options)
      this.#anonymousPaths = anonymousPaths
      this.#problem = inspection?.problems[0]?.message
      await this.#issuers?.configure(jwt)
      this.#applied = object
    }
    this.#issuers?.maintain(isLeader())
    return this.issuers.length > 0 ? maintenanceMs : undefined
  }

  /** The dashboard's clients by name. A string says why a client cannot be used. */
  #clients(): Map<string, OidcClient | string> {
    const { type, prefix } = clientSecrets
    const stored = this.#applied
      ? (this.options.localApi.registry.view().list(secrets, namespace) as readonly Secret[])
      : []
    const own = stored.filter((secret) => secret.type === type && secret.metadata?.name?.startsWith(prefix))
    return new Map(own.map((secret) => [secret.metadata!.name!.slice(prefix.length), this.#clientOf(secret)]))
  }

  #clientOf({ data }: Secret): OidcClient | string {
    const {
      values,
      problems: [problem],
    } = clientSchema.inspect(decodeSecretData(data))
    if (problem) return `${problem.key}: ${problem.message}`
    const { issuer: url = '', clientId = '', clientSecret, scopes = '' } = values
    const issuer = this.#issuers?.byUrl.get(url)
    if (!issuer) return 'its issuer is not in the authentication configuration'
    if (!issuer.audiences.includes(clientId)) return "its clientId is not one of the issuer's audiences"
    return { provider: issuer.provider, clientId, clientSecret, scopes }
  }
}
