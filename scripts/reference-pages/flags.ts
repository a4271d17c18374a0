import type { FlagDeclaration } from '../../agent/framework/flags.ts'
import type { DeclaredObject, DeclaredState } from '../../agent/framework/state/declaration.ts'
import { startFlags } from '../../agent/node/node-options.ts'
import { code, plain, sentence, table } from './markdown.ts'

export function flagsPage({ objects }: DeclaredState): string[] {
  return [
    '# Flags, configuration keys and cluster settings',
    '[Node flags](#node-flags) apply to one server. [Cluster settings](#cluster-settings) are Kubernetes objects and apply to all nodes.',
    '## Node flags',
    '`skein start` and `skein install` accept these flags. Each flag is also a key of the [configuration file](../tasks/configuration.md),\n' +
      '`/etc/skein/config.yaml`. A value that ends in `...` is a list. In the file, a flag without a value is `true` or `false`.\n' +
      'The file also accepts the [global flags](cli.md#global-flags) `log-level` and `log-format`.\n' +
      'The keys marked as remote can also be [set from the cluster](../tasks/configuration.md#change-settings-from-the-cluster).',
    table(
      ['Flag', 'Configuration key', 'Remote', 'Default', 'Description'],
      startFlags.declarations.toSorted((a, b) => (a.usage < b.usage ? -1 : 1)).map(flagRow),
    ),
    '## Cluster settings',
    'These objects are in the namespace `kube-system`. The API validates each write and names the field that is wrong.\n' +
      '[Stored state](state.md) lists the CRDs, and the objects that Skein writes.',
    ...objects
      .filter(({ isManaged }) => !isManaged)
      .sort((a, b) => (titleOf(a) < titleOf(b) ? -1 : 1))
      .flatMap(settingsSection),
  ]
}

function flagRow({ usage, help, isRemote }: FlagDeclaration): string[] {
  const [, text = help, fallback = ''] = /^(.*) \(default: (.*)\)$/s.exec(help) ?? []
  const key = /--([\w-]+)/.exec(usage)![1]!
  return [
    code(usage),
    code(key),
    isRemote ? 'yes' : '',
    fallback.includes(' ') ? plain(fallback) : code(fallback),
    sentence(text),
  ]
}

const titleOf = ({ kind, name, type }: DeclaredObject): string => `${kind} ${name}${type ? ` of type ${type}` : ''}`

function settingsSection(object: DeclaredObject): string[] {
  const { schema, about, keys } = object
  const rows = Object.entries(schema?.spec.keys ?? {}).map(([key, { default: fallback = '', required }]) => [
    code(key),
    required === undefined ? code(fallback) : 'required',
    keys![key]!,
  ])
  return [`### ${plain(titleOf(object))}`, about, schema ? table(['Key', 'Default', 'Description'], rows) : '']
}
