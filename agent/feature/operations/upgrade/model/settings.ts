import type { Finding, ObjectCheck, StoredObjects } from '../../../../../api/object/object-check.ts'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import { parseWindow } from '../../../../framework/bulk/windows.ts'
import { durationMs } from '../../../../framework/duration.ts'
import { lines, SettingsSchema, settingsNamespace } from '../../../../framework/settings.ts'
import type { Declaration, DeclaredCrds } from '../../../../framework/state/declaration.ts'
import { configMap, configMapSettings } from '../../../../framework/state/objects.ts'
import { siteLines } from '../../../../framework/state/site-reference.ts'
import { verifyRelease } from '../../../../release/manifest.ts'
import { parseSigningKey, type SigningKey } from '../../../../release/signature.ts'
import { type Upgrade, type UpgradeSpec, upgrades } from '../shared/kind.ts'

export const settingsName = 'skein-upgrade'
/** Exists while one server is being rebooted or tries new settings, and after a reboot has failed. */
export const rebootLockName = 'skein-reboot'

export const upgradeSchema = new SettingsSchema({
  keys: {
    trustedKeys: lines((line, reject) => {
      try {
        return parseSigningKey(line)
      } catch (error) {
        return reject((error as Error).message)
      }
    }),
    windows: lines(parseWindow),
    reboots: {
      default: 'never',
      parse: (text, reject) =>
        text === 'never' || text === 'when-required' ? text : reject('expected never or when-required'),
    },
  },
})

export const configMapIn = (view: StoredObjects, name: string): ConfigMap | undefined =>
  view.get(configmaps, settingsNamespace, name)?.object as ConfigMap | undefined

export const trustedKeysIn = (view: StoredObjects): SigningKey[] =>
  upgradeSchema.inspect({ trustedKeys: configMapIn(view, settingsName)?.data?.trustedKeys }).values.trustedKeys ?? []

/** Every user who can read the Upgrade sees its URL, so the URL must hold no credentials. */
export function urlProblem(text: string): string | undefined {
  const url = URL.parse(text)
  const isPlain = url && /^https?:$/.test(url.protocol) && !(url.username || url.password || url.search || url.hash)
  return isPlain ? undefined : 'expected an http or https URL without a user, a password or a query'
}

/** The network's health checks need about 20 s to confirm a failure. */
const limits = { confirmAfter: ['0s', '365d'], healthTimeout: ['30s', '1h'], minHealthy: ['30s', '1h'] } as const

export function durationProblem(key: keyof typeof limits, text: string | undefined): string | undefined {
  const [min, max] = limits[key]
  const valueMs = durationMs(text ?? min) ?? -1
  const isInRange = valueMs >= durationMs(min)! && valueMs <= durationMs(max)!
  return isInRange ? undefined : `expected a duration from ${min} to ${max}`
}

export function specProblems(spec: UpgradeSpec, trusted: readonly SigningKey[]): [keyof UpgradeSpec, string][] {
  const problems: [keyof UpgradeSpec, string][] = []
  try {
    verifyRelease(spec.manifest, spec.signature, trusted)
  } catch (error) {
    problems.push(['signature', `${(error as Error).message}; "skein upgrade trust" lists and adds keys`])
  }
  const problem = spec.url === undefined ? undefined : urlProblem(spec.url)
  if (problem) problems.push(['url', problem])
  for (const key of Object.keys(limits) as (keyof typeof limits)[]) {
    const problem = durationProblem(key, spec[key])
    if (problem) problems.push([key, problem])
  }
  return problems
}

export const upgradeCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [upgrades],
  load: () => import('./crd.ts'),
  installedBy: 'The first trusted release key',
  enable: async ({ client }) =>
    (await import('../../../../control/controller-runtime/crd-installer.ts')).installCrds(client, upgradeCrds),
}

export function state(): Declaration[] {
  const inspect: ObjectCheck['inspect'] = (object, _exists, view) => {
    const { spec } = object as unknown as Upgrade
    return specProblems(spec, view ? trustedKeysIn(view) : []).map(
      ([key, message]): Finding => ({
        severity: 'error',
        reason: 'FieldValueInvalid',
        field: `spec.${key}`,
        message,
        isUnchanged: (stored) => (stored as unknown as Upgrade).spec[key] === spec[key],
      }),
    )
  }
  return [
    siteLines(settingsName, 'windows', 'maintenance window'),
    configMap(rebootLockName, {
      edge: 'all',
      isManaged: true,
      about: 'The server that is being rebooted, or is trying new node settings.',
    }),
    upgradeCrds,
    configMapSettings(settingsName, upgradeSchema, {
      edge: 'all',
      about:
        'Configures [upgrades](../tasks/upgrade.md) and [host reboots](../tasks/upgrade.md#automatic-host-reboots).',
      keys: {
        trustedKeys: 'The public keys that may sign releases, one on each line. `skein upgrade trust` writes this key.',
        windows: 'Maintenance windows, one on each line: a site or `*`, days, hours and a time zone.',
        reboots: '`when-required` reboots a server when its operating system asks for that.',
      },
    }),
    { resources: [upgrades], matches: (object) => 'spec' in object, inspect },
  ]
}
