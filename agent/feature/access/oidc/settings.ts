import { authenticationConfigMap, type Reject, SettingsSchema } from '../../../framework/settings.ts'
import { configMapSettings, secretSettings } from '../../../framework/settings-checks.ts'
import type { ClusterFacts, Declaration } from '../../../framework/state/declaration.ts'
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

export const state = ({ clusterDomain }: ClusterFacts): Declaration[] => [
  configMapSettings(configurationName, configurationSchema(clusterDomain)),
  secretSettings(clientSecrets, clientSchema, 'error'),
]
