import { authenticationConfigMap, type Reject, SettingsSchema } from '../../../framework/settings.ts'
import type { ClusterFacts, Declaration } from '../../../framework/state/declaration.ts'
import { configMapSettings, secretSettings } from '../../../framework/state/objects.ts'
import type { StoreKeys } from '../../../framework/state/store-keys.ts'
import { type Configuration, parseConfiguration } from './config/configuration.ts'

export const configurationName = authenticationConfigMap
export const configurationKey = 'config.yaml'

export function configurationSchema(clusterDomain: string) {
  const parse = (text: string, reject: Reject): Configuration | undefined => {
    try {
      return parseConfiguration(text, clusterDomain)
    } catch (error) {
      return reject((error as Error).message)
    }
  }
  return new SettingsSchema({
    keys: { [configurationKey]: { required: 'an AuthenticationConfiguration', keepsWhiteSpace: true, parse } },
  })
}

/** Each of these Secrets is a button on the dashboard's sign-in page. */
export const clientSecrets = { type: 'skein.local/oidc-client', prefix: 'skein-sign-in-' }

const notEmpty = (text: string, reject: Reject) => text || reject('must not be empty')

export const clientSchema = new SettingsSchema({
  isSecret: true,
  keys: {
    issuer: {
      required: "an issuer's URL from the authentication configuration",
      parse: (text, reject) => (URL.parse(text)?.protocol === 'https:' ? text : reject('expected an https:// URL')),
    },
    clientId: { required: 'the client ID', parse: notEmpty },
    clientSecret: { parse: notEmpty },
    scopes: {
      default: 'openid profile email',
      parse: (text, reject) =>
        text.split(' ').includes('openid') ? text : reject('expected scopes separated by spaces, including openid'),
    },
  },
})

export const providerKeys: StoreKeys = {
  kind: 'keys',
  prefix: 'oidc/keys/',
  about: 'The public keys of OpenID Connect providers.',
}

export const state = ({ clusterDomain }: ClusterFacts): Declaration[] => [
  providerKeys,
  configMapSettings(configurationName, configurationSchema(clusterDomain), {
    about: 'Configures [OpenID Connect providers and anonymous requests](../tasks/users.md#single-sign-on-with-oidc).',
    keys: { 'config.yaml': 'A Kubernetes AuthenticationConfiguration (`apiserver.config.k8s.io/v1`).' },
  }),
  secretSettings(clientSecrets, clientSchema, {
    otherName: 'error',
    about: 'Adds the button NAME for [signing in to the dashboard](../tasks/users.md#sign-in-to-the-dashboard).',
    keys: {
      issuer: 'An `issuer.url` of the authentication configuration.',
      clientId: "The client ID. It must be one of that issuer's `audiences`.",
      clientSecret: 'The secret of a confidential client.',
      scopes: 'The scopes to request, separated by spaces.',
    },
  }),
]
