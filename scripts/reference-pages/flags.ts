import type { FlagDeclaration } from '../../agent/framework/flags.ts'
import type { SettingsCheck } from '../../agent/framework/settings-checks.ts'
import { loadState } from '../../agent/framework/state/declaration.ts'
import { nodeFeatures } from '../../agent/node/features.ts'
import { startFlags } from '../../agent/node/node-options.ts'
import { code, plain, sentence, table } from './markdown.ts'
import { settingDescriptions } from './setting-catalogue.ts'

export async function flagsPage(): Promise<string[]> {
  const { checks } = await loadState(nodeFeatures.features, { clusterDomain: 'cluster.local', dnsAddress: '' })
  return [
    '# Flags, configuration keys and cluster settings',
    '[Node flags](#node-flags) apply to one server. [Cluster settings](#cluster-settings) are Kubernetes objects and apply to all nodes.',
    '## Node flags',
    '`skein start` and `skein install` accept these flags. Each flag is also a key of the [configuration file](../tasks/configuration.md),\n' +
      '`/etc/skein/config.yaml`. A value that ends in `...` is a list. In the file, a flag without a value is `true` or `false`.\n' +
      'The file also accepts the [global flags](cli.md#global-flags) `log-level` and `log-format`.',
    table(
      ['Flag', 'Configuration key', 'Default', 'Description'],
      startFlags.declarations.toSorted((a, b) => (a.usage < b.usage ? -1 : 1)).map(flagRow),
    ),
    '## Cluster settings',
    'These objects are in the namespace `kube-system`. The API validates each write and names the field that is wrong.\n' +
      'Address pools and the ConfigMap `skein-api-address` are described in [load balancers](../tasks/load-balancers.md).',
    ...checks
      .filter((check): check is SettingsCheck => 'schema' in check)
      .sort((a, b) => (a.title < b.title ? -1 : 1))
      .flatMap(settingsSection),
  ]
}

function flagRow({ usage, help }: FlagDeclaration): string[] {
  const [, text = help, fallback = ''] = /^(.*) \(default: (.*)\)$/s.exec(help) ?? []
  const key = /--([\w-]+)/.exec(usage)![1]!
  return [code(usage), code(key), fallback.includes(' ') ? plain(fallback) : code(fallback), sentence(text)]
}

function settingsSection({ title, schema }: SettingsCheck): string[] {
  const { about = '', keys = {} } = settingDescriptions[title] ?? {}
  const rows = Object.entries(schema.spec.keys).map(([key, { default: fallback = '', required }]) => {
    // A key without a description is described by what its parser says about an invalid value.
    const expected = () => schema.inspect({ [key]: '?' }).problems.find((problem) => problem.key === key)?.message
    return [code(key), required === undefined ? code(fallback) : 'required', keys[key] ?? sentence(expected() ?? '')]
  })
  return [`### ${plain(title)}`, about, table(['Key', 'Default', 'Description'], rows)]
}
