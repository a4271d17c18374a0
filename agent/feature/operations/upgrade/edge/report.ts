import type { Client } from '../../../../../api/client/client.ts'
import { isReason } from '../../../../../api/object/api-error.ts'
import { printable } from '../../../../../mesh/logger/printable.ts'
import { field } from '../../../../framework/request-schema.ts'
import { writeReport } from '../rollout/context.ts'
import { nodePhases } from '../shared/kind.ts'

const text = (value: unknown, path: string): string => printable(field.string(value, path).slice(0, 300))

const requestFields = field.object({
  report: field.object({
    goal: text,
    phase: text,
    message: text,
    version: text,
    receivedBytes: field.optional(field.number),
  }),
  resourceVersion: field.optional(text),
})

/** On a full peer: stores an edge node's report. It holds no executable for others, because no node downloads from it. */
export async function storeEdgeReport(
  client: Client,
  node: string | undefined,
  request: unknown,
): Promise<{ isConflict: boolean }> {
  const { report, resourceVersion } = requestFields(request, '')
  const phase = nodePhases.find((one) => one === report.phase)
  if (node === undefined || phase === undefined) throw new Error('the report has an unknown node or phase')
  try {
    await writeReport(client, node, { ...report, phase, holds: [] }, resourceVersion)
    return { isConflict: false }
  } catch (error) {
    if (isReason(error, 'Conflict')) return { isConflict: true }
    throw error
  }
}
