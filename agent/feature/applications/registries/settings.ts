import { ConfigError } from '../../../config/setting.ts'
import { type SettingsData, SettingsSchema } from '../../../framework/settings.ts'
import type { Declaration } from '../../../framework/state/declaration.ts'
import { secretSettings } from '../../../framework/state/objects.ts'
import { type ParsedRegistries, parseRegistries } from './parse-registries.ts'

export const registriesSecret = 'skein-registries'
const mainKey = 'registries.yaml'

/** Throws ConfigError. */
export function parseRegistriesSecret(data: SettingsData): ParsedRegistries {
  const text = data[mainKey] ?? ''
  const name = `${registriesSecret}/${mainKey}`
  if (/[\0\uFFFD]/.test(text)) throw new ConfigError(`${name} is not UTF-8: save the file as UTF-8`)
  if (text.length > 256 * 1024) throw new ConfigError(`${name} is larger than 256 KiB, which is the limit`)
  return parseRegistries(name, { text: text.replace(/^\uFEFF+/gm, '').replace(/\r\n?/g, '\n'), isGuessed: false }, data)
}

const anyText = { parse: (text: string) => text }

const schema = new SettingsSchema({
  isSecret: true,
  keys: {
    [mainKey]: { ...anyText, required: "a registries.yaml in k3s's format" },
    'ca.crt': anyText,
    'tls.crt': anyText,
    'tls.key': anyText,
  },
  unknownKeyEffect: 'It is used only if registries.yaml names it',
  checkCombination(data, reject) {
    try {
      const { mirrors, configs, notes } = parseRegistriesSecret(data)
      const [problem] = [...[...mirrors.values(), ...configs.values()].flatMap(({ fault }) => fault ?? []), ...notes]
      if (problem) reject(mainKey, problem)
    } catch (error) {
      reject(mainKey, (error as Error).message)
    }
  },
})

export const state = (): Declaration[] => [
  secretSettings(registriesSecret, schema, {
    about:
      'Registry mirrors, credentials and TLS settings [for all full peers](../tasks/images.md#use-a-registry-mirror).',
    keys: {
      'registries.yaml': "The settings in k3s's format.",
      'ca.crt': 'CA certificates, for `ca_file: ca.crt`.',
      'tls.crt': 'A client certificate, for `cert_file: tls.crt`.',
      'tls.key': 'Its key, for `key_file: tls.key`.',
    },
  }),
]
