import { nodeFeatures } from '../../agent/node/features.ts'
import { capabilities, capabilitiesAnnotation } from '../../api/object/capabilities.ts'
import { code, table } from './markdown.ts'

export function featuresPage(): string[] {
  const rows = nodeFeatures.entries.map(({ feature: { name, edge, use }, isOptional, needs }) => [
    code(name),
    use ? 'on first use' : isOptional ? 'optional' : 'essential',
    needs.map((needed) => code(needed.name)).join(', '),
    edge === 'same' ? 'The same.' : edge.note,
  ])
  return [
    '# Features of full peers and edge nodes',
    'A node starts these features in this order. The agent exits if an essential feature cannot start. It\n' +
      '[runs without an optional feature](health-checks.md#when-a-feature-fails), and without the features that need it.\n' +
      'A feature of the kind "on first use" is optional too. On a full peer, it starts with the first object, flag or command that needs it.',
    table(['Feature', 'Kind', 'Needs', 'On an edge node'], rows),
    '## Capabilities',
    `Each node publishes the state of these features in the annotation ${code(capabilitiesAnnotation)} of its Node:\n${capabilities.map((name) => code(name)).join(', ')}.`,
    'The state is `ok` or `failed`. A feature that does not run in the role of the node is absent. Pools, volume backups, the scheduler,\n' +
      '`skein ingress list` and `skein site check` read the annotation.\n' +
      'An edge node cannot claim a feature that only full peers run.',
  ]
}
