/** Serves `skein status --acknowledge` and `--unacknowledge`. */
import { isReason } from '../../../../api/object/api-error.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import type { QuorumStatus } from '../../../framework/status.ts'
import {
  type Acknowledgement,
  type Warning,
  type WarningId,
  warningKey,
  warningKindOf,
  warningName,
} from '../../../framework/warning.ts'
import { maxAcknowledgements, selects, type WarningSelector } from './acknowledgement.ts'
import type { AcknowledgementStore } from './acknowledgement-store.ts'
import { backendUnreachable, ingressWithoutService, serviceWithoutWorkload } from './applications/warnings.ts'
import { clusterWarnings, type Report, uncertainNodes } from './model/report.ts'

export interface AcknowledgeSources {
  store: Pick<AcknowledgementStore, 'list' | 'add' | 'remove'>
  acceptedRisks: AcknowledgeSources['store']
  risks(): Promise<Warning[]>
  /** The coordinator's report is first. */
  gather(): Promise<Report[]>
  members(): string[]
  quorum(): Promise<Pick<QuorumStatus, 'hasQuorum'> | undefined>
  nowMs(): number
}

const maxNamed = 10
/** Keeps a stored entry small in a large cluster. */
const maxReporters = 10

/** Acknowledges the selected warnings that are active anywhere in the cluster now. Throws AdminRefusal if there is none. */
export async function acknowledge(sources: AcknowledgeSources, selector: WarningSelector): Promise<Acknowledgement[]> {
  await assertQuorum(sources)
  if (
    [backendUnreachable, serviceWithoutWorkload, ingressWithoutService].some(({ kind }) => kind.code === selector.code)
  )
    throw new AdminRefusal(
      `${selector.code} cannot be acknowledged: to hide it, annotate the object or its namespace with skein.local/alerts=false`,
    )
  const risks = warningKindOf(selector.code)?.part === 'risk' ? await sources.risks() : []
  if (risks.some(({ code }) => code === selector.code)) {
    const active = risks.map(({ code, subject, aboutNodes = [] }) => ({ id: { code, subject }, nodes: aboutNodes }))
    const accepted = await storeSelected({ ...sources, store: sources.acceptedRisks }, selector, active, [])
    return accepted.map((one) => ({ ...one, isPermanent: true }))
  }
  const reports = await sources.gather()
  const unknown = uncertainNodes(reports, sources.members())
  return storeSelected(sources, selector, clusterWarnings(reports, sources.members()), unknown)
}

/** @param unknown the nodes whose warnings may be missing from `active` */
async function storeSelected(
  sources: AcknowledgeSources,
  selector: WarningSelector,
  active: readonly { id: WarningId; nodes: readonly string[] }[],
  unknown: readonly string[],
): Promise<Acknowledgement[]> {
  const stored = new Map(sources.store.list().map((one) => [warningKey(one), one]))
  const time = new Date(sources.nowMs()).toISOString()
  const selected = active
    .filter(({ id, nodes }) => selects(selector, id, nodes))
    .map(({ id, nodes }) => stored.get(warningKey(id)) ?? { ...id, time, reporters: nodes.slice(0, maxReporters) })
  if (selected.length === 0) {
    const caveat = unknown.length > 0 ? `; the warning codes of ${unknown.join(', ')} are not known here` : ''
    const others = listOf(
      'active',
      active.map(({ id }) => id),
    )
    throw new AdminRefusal(`the warning ${warningName(selector)} is not active (${others})${caveat}`)
  }
  const added = selected.filter((one) => !stored.has(warningKey(one)))
  if (stored.size + added.length > maxAcknowledgements) {
    throw new AdminRefusal(
      `at most ${maxAcknowledgements} warnings can be acknowledged, and this would make ${stored.size + added.length}: ` +
        'select fewer with --subject or --node, or remove acknowledgements with skein status --unacknowledge',
    )
  }
  if (added.length > 0) await sources.store.add(added).catch(explainUnavailable)
  return selected
}

/** Removes the selected acknowledgements. Throws AdminRefusal if there is none. */
export async function unacknowledge(
  sources: AcknowledgeSources,
  selector: WarningSelector,
): Promise<Acknowledgement[]> {
  await assertQuorum(sources)
  if (selector.code === 'volume-writes-lost')
    throw new AdminRefusal('acknowledging a loss deletes its record, so it cannot be withdrawn')
  const isRisk = sources.acceptedRisks.list().some(({ code }) => code === selector.code)
  const store = isRisk ? sources.acceptedRisks : sources.store
  const stored = [...sources.store.list(), ...sources.acceptedRisks.list()]
  const selected = store.list().filter((one) => selects(selector, one, one.reporters))
  if (selected.length === 0)
    throw new AdminRefusal(
      `the warning ${warningName(selector)} is not acknowledged (${listOf('acknowledged', stored)})`,
    )
  await store.remove(selected).catch(explainUnavailable)
  return selected
}

async function assertQuorum({ quorum }: AcknowledgeSources): Promise<void> {
  if ((await quorum())?.hasQuorum) return
  throw new AdminRefusal(
    'nothing was changed: acknowledgements are stored in the cluster, and this node has no quorum; see skein status',
  )
}

/** The quorum was lost during the write. */
function explainUnavailable(error: Error): never {
  if (!isReason(error, 'ServiceUnavailable') && !isReason(error, 'Timeout')) throw error
  throw new AdminRefusal(`the cluster did not confirm the change (${error.message}): see skein status, and try again`)
}

function listOf(state: string, ids: readonly WarningSelector[]): string {
  if (ids.length === 0) return `no warning is ${state}`
  const more = ids.length > maxNamed ? ` and ${ids.length - maxNamed} more` : ''
  return `${state}: ${ids.slice(0, maxNamed).map(warningName).join(', ')}${more}`
}
