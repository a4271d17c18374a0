import { nodeFeatures } from '../../agent/node/features.ts'
import { code, table } from './markdown.ts'

export function featuresPage(): string[] {
  const rows = nodeFeatures.entries.map(({ feature: { name, edge }, isOptional, needs }) => [
    code(name),
    isOptional ? 'optional' : 'essential',
    needs.map((needed) => code(needed.name)).join(', '),
    edge === 'same' ? 'The same.' : edge.note,
  ])
  return [
    '# Features of full peers and edge nodes',
    'A node starts these features in this order. The agent exits if an essential feature cannot start. It\n' +
      '[runs without an optional feature](../tasks/health-checks.md#when-a-feature-fails), and without the features that need it.',
    table(['Feature', 'Kind', 'Needs', 'On an edge node'], rows),
  ]
}
