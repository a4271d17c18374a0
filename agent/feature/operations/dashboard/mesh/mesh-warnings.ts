import { nodeSilent } from '../../../../cluster/warnings.ts'
import type { NodeWarning } from '../../../../framework/status.ts'
import { warningIdOf, warningKey } from '../../../../framework/warning.ts'
import { fromNode } from '../../cluster-health/index.ts'
import type { MeshWarning } from '../model/protocol.ts'
import type { NodeReport } from './report.ts'

interface Reporter {
  name: string
  answers: boolean
  report?: Pick<NodeReport, 'warnings'>
}

/**
 * The warnings of all nodes, each once. Pure.
 * @param expectedSilent the nodes whose silence is acknowledged
 */
export function meshWarnings(nodes: readonly Reporter[], expectedSilent: readonly string[]): MeshWarning[] {
  const all = nodes.flatMap(({ name, answers, report }): MeshWarning[] => {
    if (!answers)
      return [{ ...shown({ ...nodeSilent(name), acknowledged: expectedSilent.includes(name) }, name), nodes: [] }]
    return report?.warnings.map((warning) => shown(warning, name)) ?? []
  })
  const groups = Map.groupBy(all, ({ key }) => key).values()
  return [...groups].map((same) => ({ ...same[0]!, nodes: [...new Set(same.flatMap(({ nodes }) => nodes))] }))
}

function shown(warning: NodeWarning, node: string): MeshWarning {
  const { code, subject, severity, text, remedy, acknowledged } = fromNode(warning, node)
  return {
    key: warningKey(warningIdOf(warning, node)),
    text,
    nodes: [node],
    severity,
    acknowledged,
    code,
    subject,
    remedy,
  }
}
