/** When incidents began and ended. Pure. */
import { type WarningId, warningKey } from '../../../../framework/warning.ts'
import type { Incident } from '../shared/health.ts'
import type { Group, Observation, Symptom } from './observation.ts'

/** One occurrence of an incident. Stored in the alert ledger and sent between nodes: fields are only added. */
export interface IncidentRecord {
  /** Without details. */
  incident: Incident
  warningId: WarningId
  failed: string[]
  observer: string
  hadQuorum: boolean
  /** Only these nodes can tell that it has ended. */
  reporters: string[]
  /** The codes of the consequences in its first minutes. */
  codes: string[]
  sinceMs: number
  /** When the cause ended. */
  clearedMs?: number
  /** The cause came back during a recovery. */
  hasReturned?: boolean
  /** When the consequences had ended too. */
  untilMs?: number
}

/** Consequences appear within this time. After it, a record is written only when the incident ends. */
const unfoldingMs = 15 * 60_000
const maxOpen = 200

/** Whether a critical consequence is of a new kind and comes long after the incident's alert, so that it needs its own. */
export function isEscalation({ warning }: Symptom, record: IncidentRecord | undefined, nowMs: number): boolean {
  if (record === undefined || warning.severity !== 'critical') return false
  return nowMs - record.sinceMs > unfoldingMs && !record.codes.includes(warning.code)
}

/** Whether its cause keeps returning, for longer than a recovery can take. */
export function isProtracted(record: IncidentRecord | undefined, nowMs: number): boolean {
  return record?.hasReturned === true && record.hadQuorum && nowMs - record.sinceMs > unfoldingMs
}

/** Decides when to write a record. Each write goes to all nodes, so a change must last before it is recorded. */
export class IncidentRecorder {
  #pendingMs = new Map<string, number>()

  /** The records to add or replace. */
  changes(
    groups: readonly Group[],
    open: readonly IncidentRecord[],
    { observer, hasQuorum, uncertain, symptoms, nowMs }: Observation,
    holdMs: number,
  ): IncidentRecord[] {
    const [changed, pendingMs] = [[] as IncidentRecord[], new Map<string, number>()]
    const onceLasting = (key: string, change: (firstMs: number) => IncidentRecord) => {
      const firstMs = Math.min(this.#pendingMs.get(key) ?? nowMs, nowMs)
      if (nowMs - firstMs >= holdMs) changed.push(change(firstMs))
      else pendingMs.set(key, firstMs)
    }
    const fresh = groups.filter((group) => !open.some(({ incident }) => incident.id === group.incident.id))
    for (const [index, group] of fresh.entries()) {
      const { incident, warningId, failed } = group
      if (incident.kind === 'other' && open.length + index >= maxOpen) continue
      const reporters = failed.length > 0 && incident.kind !== 'disk-full' ? [] : group.signs[0]!.nodes.slice(0, 1)
      const fields = { ...summaryOf(group), warningId, failed, observer, hadQuorum: hasQuorum, reporters }
      onceLasting(`open ${incident.id}`, (sinceMs) => ({ ...fields, sinceMs }))
    }
    const active = new Set(symptoms.map(({ id }) => warningKey(id)))
    for (const record of open) {
      const { id } = record.incident
      const group = groups.find(({ incident }) => incident.id === id)
      if (group === undefined) {
        if (active.has(warningKey(record.warningId)) || record.reporters.some((one) => uncertain.includes(one)))
          continue
        onceLasting(`end ${id}`, (untilMs) => ({ ...record, untilMs }))
      } else if (group.incident.state === 'recovering') {
        if (!record.clearedMs) onceLasting(`clear ${id}`, (clearedMs) => ({ ...record, clearedMs }))
      } else if (record.clearedMs)
        onceLasting(`return ${id}`, () => ({ ...record, clearedMs: undefined, hasReturned: true }))
      else if (nowMs - record.sinceMs <= unfoldingMs) {
        const summary = summaryOf(group)
        const codes = [...new Set([...record.codes, ...summary.codes])]
        if (codes.length > record.codes.length) changed.push({ ...record, ...summary, codes })
      }
    }
    this.#pendingMs = pendingMs
    return changed
  }
}

function summaryOf({ incident }: Group): Pick<IncidentRecord, 'incident' | 'codes'> {
  return { incident: { ...incident, details: [] }, codes: [...new Set(incident.details.map(({ code }) => code))] }
}

/**
 * The resolved incidents, the newest first. Each side of a cut records the loss of the other side. Of such a pair, this
 * keeps the record that was alerted, or else the record of the side with quorum.
 */
export function pastIncidents(
  records: readonly IncidentRecord[],
  wasAlerted: (record: IncidentRecord) => boolean,
): Incident[] {
  const isCut = ({ incident: { kind } }: IncidentRecord) => kind !== 'other' && kind !== 'disk-full'
  const isFromBeyond = (a: IncidentRecord, cut: IncidentRecord) =>
    isCut(a) && isCut(cut) && cut.failed.includes(a.observer) && !a.failed.some((node) => cut.failed.includes(node))
  const isSame = (a: IncidentRecord, b: IncidentRecord) =>
    a.sinceMs <= b.untilMs! && b.sinceMs <= a.untilMs! && (a.incident.id === b.incident.id || isFromBeyond(a, b))
  const ranked = records
    .filter(({ untilMs }) => untilMs !== undefined)
    .map((record) => ({ record, rank: 2 * Number(wasAlerted(record)) + Number(record.hadQuorum) }))
    .sort((a, b) => b.rank - a.rank || a.record.sinceMs - b.record.sinceMs)
  const kept: IncidentRecord[] = []
  for (const { record } of ranked) if (!kept.some((other) => isSame(record, other))) kept.push(record)
  return kept
    .sort((a, b) => b.sinceMs - a.sinceMs)
    .map(({ incident, sinceMs, untilMs }) => ({
      ...incident,
      state: 'resolved',
      since: new Date(sinceMs).toISOString(),
      until: new Date(untilMs!).toISOString(),
    }))
}
