import type { DeclaredState } from '../../agent/framework/state/declaration.ts'
import { code, table } from './markdown.ts'

const readers = { all: 'All', ingress: 'Those that serve ingress' }

export function statePage({ objects, crds, storeKeys, edgeConfigMaps }: DeclaredState): string[] {
  const rows = {
    managed: objects.filter((one) => one.isManaged).map(({ kind, name, about }) => [kind, code(name), about]),
    edge: [...edgeConfigMaps].map(([key, edge]) => [code(key), readers[edge]]),
    crds: crds.map((one) => [one.resources.map(({ kind }) => kind).join(', '), one.installedBy ?? 'The leader']),
    keys: storeKeys.map(({ prefix, about }) => [code(prefix), about]),
  }
  return [
    '# Stored state',
    "This page lists what Skein's features store in the cluster, apart from [settings](flags.md#cluster-settings) and [annotations](labels-and-annotations.md).",
    '## Objects that Skein writes',
    'These objects are in the namespace `kube-system`. Do not keep them in Git.',
    table(['Kind', 'Name', 'Contents'], rows.managed.sort()),
    '## ConfigMaps that edge nodes read',
    table(['ConfigMap', 'Edge nodes'], rows.edge.sort()),
    '## CRDs',
    "The leader updates these CRDs after an upgrade. If you apply another project's CRD for one of its kinds, Skein leaves that CRD alone.",
    table(['Kinds', 'Installed by'], rows.crds.sort()),
    '## Keys outside the Kubernetes API',
    table(['Prefix', 'Contents'], rows.keys.sort()),
  ]
}
