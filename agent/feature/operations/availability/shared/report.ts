/** An address or a workload. */
export interface Subject {
  type: 'address' | 'workload'
  kind: string
  /** Both are empty for the API's address. */
  namespace: string
  name: string
  host?: string
  /** Absent if clients use the nodes' own addresses. */
  address?: string
  /** Only for an address, because each site serves its own clients. */
  site?: string
}

export interface Period {
  since: string
  /** Absent while it lasts. */
  until?: string
  seconds: number
}

export interface Outage extends Period {
  cause: string
}

export interface SubjectAvailability extends Subject {
  /** The start of the report, or of this subject's record if that is later. */
  since: string
  /** From 0 to 1: `servingSeconds` as a share of the three times. */
  availability: number
  servingSeconds: number
  downSeconds: number
  unknownSeconds: number
  outageCount: number
  /** The lists have the newest `maxListedPeriods`, the newest first. */
  outages: Outage[]
  unknown: Period[]
  /** It was scaled to zero, deleted or not started yet. This time is not a part of the share. */
  idle: Period[]
}

/** Printed as JSON: fields are only added. */
export interface AvailabilityReport {
  /** Set if the report is limited to this namespace. */
  namespace?: string
  since: string
  until: string
  /** The least available first. */
  subjects: SubjectAvailability[]
  /** Why the report may be incomplete. */
  notes: string[]
}

export const maxListedPeriods = 100

/** Rounds down, so that only a record without any outage or unknown time shows 100 %. */
export function percentText(share: number): string {
  return share >= 1 ? '100%' : `${(Math.floor(share * 100_000 + 1e-6) / 1000).toFixed(3)}%`
}

export function lengthText(seconds: number): string {
  if (seconds === 0) return '0s'
  const whole = Math.max(1, Math.round(seconds))
  if (whole < 120) return `${whole}s`
  if (whole < 3600) return `${Math.floor(whole / 60)}m${whole % 60}s`
  const hours = Math.floor(whole / 3600)
  return hours < 48 ? `${hours}h${Math.floor((whole % 3600) / 60)}m` : `${Math.floor(hours / 24)}d${hours % 24}h`
}

/** Such as `Ingress shop/web (shop.example.com, 192.168.1.240)`. */
export function subjectText({ kind, namespace, name, host, address, site }: Subject, showsSite: boolean): string {
  const object = name ? `${kind} ${namespace}/${name}` : kind
  const details = [host, address, showsSite && site && `site ${site}`].filter(Boolean)
  return details.length > 0 ? `${object} (${details.join(', ')})` : object
}

export const hasSeveralSites = (subjects: readonly Subject[]): boolean =>
  new Set(subjects.flatMap(({ site }) => site ?? [])).size > 1

/** The listed outages of all subjects, the newest first. */
export function outagesOf(subjects: readonly SubjectAvailability[]): (Outage & { subject: SubjectAvailability })[] {
  return subjects
    .flatMap((subject) => subject.outages.map((outage) => ({ ...outage, subject })))
    .sort((a, b) => b.since.localeCompare(a.since))
}
