import { type Acknowledgement, type Warning, warningKey } from '../../../framework/warning.ts'
import {
  type ClusterFacts,
  type Group,
  groupIncidents,
  type Incident,
  type IncidentRecord,
  IncidentRecorder,
  isEscalation,
  isProtracted,
  type Observation,
  pastIncidents,
} from '../cluster-health/index.ts'
import { type ActiveAlert, alertIdOf } from './model/alert.ts'
import { digestOf } from './model/digest.ts'
import type { Ledger, LedgerEntry } from './model/ledger.ts'
import { clusterWarnings, type Report, uncertainNodes } from './model/report.ts'
import type { ReportExchangeOptions } from './report-exchange.ts'

export interface IncidentOptions extends ReportExchangeOptions {
  facts: ClusterFacts
  acknowledgements: { list(): Acknowledgement[] }
}

/** Records are ledger entries of this receiver, which no Secret can name. */
const receiver = '#incidents'

const urgencyOf = ({ isHealthCheck, severity }: Warning): number =>
  isHealthCheck ? 2 : Number(severity === 'critical')

/** Turns the nodes' reports into incidents, and keeps their records in the ledger. */
export class Incidents {
  readonly #options: IncidentOptions
  readonly #ledger: Ledger
  #recorder = new IncidentRecorder()

  constructor(options: IncidentOptions, ledger: Ledger) {
    this.#options = options
    this.#ledger = ledger
  }

  get open(): IncidentRecord[] {
    return this.#ledger.openFor(receiver).flatMap(({ record }) => record ?? [])
  }

  get past(): Incident[] {
    const { entries } = this.#ledger
    const alertedMs = new Map(entries.map(({ id, atMs }) => [id, atMs]))
    const records = entries.flatMap(({ record }) => record ?? [])
    return pastIncidents(records, ({ warningId, sinceMs }) => (alertedMs.get(alertIdOf(warningId)) ?? 0) >= sinceMs)
  }

  observe(reports: readonly Report[]): Observation {
    const { nodeName, clock, hasLeader, facts, peers, acknowledgements } = this.#options
    const members = peers.members().map(({ name }) => name)
    const symptoms = clusterWarnings(reports, members)
    return {
      observer: nodeName,
      nowMs: clock.nowMs(),
      hasQuorum:
        hasLeader() && !symptoms.some(({ id, nodes }) => id.code === 'quorum-lost' && nodes.includes(nodeName)),
      nodes: facts.nodes(),
      symptoms,
      sightings: reports.flatMap(({ sightings = [] }) => sightings),
      uncertain: uncertainNodes(reports, members),
      acknowledged: new Set(acknowledgements.list().map(warningKey)),
      impact: facts.impact,
    }
  }

  /** At the coordinator: records the changes that have lasted for `holdMs`. */
  track(reports: readonly Report[], holdMs: number): { groups: Group[]; written: LedgerEntry[] } {
    const seen = this.observe(reports)
    const groups = groupIncidents(seen, this.open)
    const written = this.#recorder.changes(groups, this.open, seen, holdMs).flatMap((record) => {
      const entry = { id: digestOf(`${record.incident.id} ${record.sinceMs}`), text: '', nodes: [], record }
      return this.#ledger.record(receiver, [entry], record.untilMs !== undefined, seen.nowMs)
    })
    return { groups, written }
  }

  /** Call it when another node is the coordinator. */
  reset(): void {
    this.#recorder = new IncidentRecorder()
  }

  /** Adds one alert for each cause, and mutes the alerts that it stands for. */
  group(alerts: readonly ActiveAlert[], groups: readonly Group[]): ActiveAlert[] {
    const nowMs = this.#options.clock.nowMs()
    const covered = new Set<string>()
    const caused = groups.filter(({ incident }) => incident.kind !== 'other')
    const ofCauses = caused.map(({ incident, warningId, signs, consequences }): ActiveAlert => {
      const { code, subject, severity, since, state } = incident
      const record = this.open.find((one) => one.incident.id === incident.id)
      const { title, remedy } = state === 'recovering' && record ? record.incident : incident
      for (const one of [...signs, ...consequences])
        if (state === 'recovering' || !isEscalation(one, record, nowMs)) covered.add(alertIdOf(one.id))
      return {
        id: alertIdOf(warningId),
        code,
        subject,
        severity,
        remedy,
        since,
        text: `${title}: ${remedy}`,
        nodes: warningId.node ? [warningId.node] : [],
        title,
        consequences: incident.consequences,
        isConfirmed: false,
        isDiagnosis: incident.kind === 'node-down' && state === 'open',
        // Otherwise a node in a reboot loop would mute its consequences, and never be alerted itself.
        isMuted: incident.acknowledged || (state === 'recovering' && !isProtracted(record, nowMs)),
      }
    })
    // The alert of a fault is that of its own warning, which cannot stand for a more urgent or a much later one.
    const linesById = new Map<string, string[]>()
    for (const { incident, warningId, signs, consequences } of groups) {
      if (incident.kind !== 'other' || consequences.length === 0) continue
      linesById.set(alertIdOf(warningId), incident.consequences)
      const earlyCodes = this.open.find((one) => one.incident.id === incident.id)?.codes
      for (const { id, warning } of consequences)
        if (urgencyOf(warning) <= urgencyOf(signs[0]!.warning) && (earlyCodes?.includes(id.code) ?? true))
          covered.add(alertIdOf(id))
    }
    const withLines = (alert: ActiveAlert) =>
      linesById.has(alert.id) ? { ...alert, consequences: linesById.get(alert.id) } : alert
    return [
      ...ofCauses,
      ...alerts.map((alert) => (covered.has(alert.id) ? { ...alert, isMuted: true } : withLines(alert))),
    ]
  }
}
