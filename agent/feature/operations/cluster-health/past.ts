import { askNode, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { CommandError } from '../../../framework/command.ts'
import { type AvailabilityReport, availabilityCall, availabilityText } from '../availability/light-index.ts'
import { pastIncidentsCall } from './rpc.ts'
import type { Incident } from './shared/health.ts'
import { pastText } from './text.ts'

/** The JSON output of `skein health --past`. */
export interface Past {
  /** Absent for one namespace, because an incident's texts name other namespaces too. */
  incidents?: Incident[]
  /** Absent if the node keeps no record. */
  availability?: AvailabilityReport
}

/** The result and its text. */
export async function pastOf(flags: RunningNodeFlags, namespace?: string, isFull?: boolean): Promise<[Past, string]> {
  const [recorded, resolved] = await Promise.allSettled([
    askNode(flags, availabilityCall, { namespace }),
    namespace === undefined ? askNode(flags, pastIncidentsCall) : undefined,
  ])
  const availability = recorded.status === 'fulfilled' ? recorded.value : undefined
  const incidents = resolved.status === 'fulfilled' ? resolved.value : undefined
  // Either feature may be down, and a tenant may see only availability.
  if (recorded.status === 'rejected' && (!incidents || !(recorded.reason instanceof CommandError)))
    throw recorded.reason
  const blocks = [
    recorded.status === 'fulfilled'
      ? availabilityText(recorded.value, isFull)
      : `Unknown: availability could not be read: ${recorded.reason.message}`,
    incidents && `${incidents.length > 0 ? 'Resolved incidents:\n' : ''}${pastText(incidents, isFull)}`,
    resolved.status === 'rejected' &&
      !availability?.namespace &&
      `Unknown: incidents could not be read: ${resolved.reason.message}`,
  ]
  return [{ incidents, availability }, blocks.filter(Boolean).join('\n\n')]
}
