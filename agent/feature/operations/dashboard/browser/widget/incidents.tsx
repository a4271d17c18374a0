import { useEffect, useState } from 'preact/hooks'
import type { ClusterHealth, Incident } from '../../../cluster-health/shared/health.ts'
import { isOutage } from '../../../cluster-health/shared/rank.ts'
import { withNeeds } from '../../../cluster-health/shared/remedy.ts'
import { type AdminResponse, useAdmin } from '../cluster/admin.ts'
import { useMesh } from '../cluster/mesh.ts'
import { linkTo, linkToObject } from '../state/route.ts'
import { ageText, momentText } from '../text/format.ts'
import { texts } from '../text/texts.ts'

export const incidentTexts = {
  past: 'Past incidents',
  toDo: 'To do:',
  outage: 'Outage',
  since: (time: string) => `Since ${time}`,
  lasted: (duration: string) => `Lasted ${duration}`,
  notKnown: (text: string) => `Unknown: ${text}`,
}
const words = { ...texts.problems, ...incidentTexts }
const settleMs = 3000
const recheckMs = 20_000
const developingMs = 5 * 60_000

/**
 * What `skein health` shows. The call asks every node, so it is repeated only when the warnings or `version` change,
 * and while a visible tab shows an incident that is still developing. A user who may not see the whole cluster gets `namespace`.
 */
export function useHealth(version = '', namespace?: string): AdminResponse<ClusterHealth> {
  const warnings = useMesh().view?.warnings.map(({ key, acknowledged }) => key + acknowledged)
  const wanted = `${warnings?.join() ?? ''} ${version}`
  const [asked, setAsked] = useState({ wanted, changedMs: Date.now() })
  const response = useAdmin<ClusterHealth>('health', {}, { version: asked, namespace })
  const { value, error } = response
  const [answered, setAnswered] = useState<typeof asked>()
  useEffect(() => setAnswered(value || error ? asked : undefined), [value, error])
  useEffect(() => {
    // Some incidents never get a start time.
    const ageMs = (since?: string) =>
      since ? Date.parse(value!.time) - Date.parse(since) : Date.now() - asked.changedMs
    const isNew = ({ since, state }: Incident) => state === 'recovering' || ageMs(since) < developingMs
    const isChanged = wanted !== asked.wanted
    const isDeveloping = error || value?.state === 'unknown' || value?.incidents.some(isNew)
    if (answered !== asked || !(isChanged || isDeveloping)) return undefined
    const ask = () => setAsked({ wanted, changedMs: isChanged ? Date.now() : asked.changedMs })
    const timer = setInterval(() => document.hidden || ask(), isChanged ? settleMs : recheckMs)
    return () => clearInterval(timer)
  }, [wanted, asked, answered])
  return response
}

export function incidentTone(incident: Incident): 'bad' | 'warn' | 'quiet' {
  const { acknowledged, state, severity } = incident
  if (acknowledged || state === 'resolved') return 'quiet'
  return severity === 'critical' || isOutage(incident) ? 'bad' : 'warn'
}

export const ToDo = ({ remedy }: { remedy: string }) => (
  <p>
    <b>{words.toDo}</b> {withNeeds(remedy)}
  </p>
)

function linkOf({ code, subject, nodes }: Incident): string {
  const [, namespace, name] = /^([a-z0-9-]+)\/([a-z0-9.-]+)(@|$)/.exec(subject) ?? []
  if (name && /^(volume|pvc)-/.test(code)) return linkToObject('persistentvolumeclaims', { namespace, name })
  if (/^(workload|job)-/.test(code)) return linkTo('workloads')
  if (code === 'address-down' && subject !== 'api')
    return linkTo(subject.includes('/service/') ? 'load-balancer' : 'ingress')
  if (code === 'site-cut-off') return linkTo('sites', subject)
  return nodes.length === 1 ? linkToObject('nodes', { name: nodes[0]! }) : linkTo('alerts')
}

/** An item of a `ul.list`. */
export function IncidentItem({ incident }: { incident: Incident }) {
  const { title, since, until, consequences, remedy, code, subject, severity, acknowledged } = incident
  const notes = [
    since && (until ? momentText(since) : words.since(momentText(since))),
    since && until && words.lasted(ageText(Date.parse(until) - Date.parse(since))),
    `${code} ${subject}`.trim(),
    !until && isOutage(incident) ? words.outage : words.severities[severity],
    acknowledged && words.acknowledged,
  ]
  return (
    <li class={`problem ${incidentTone(incident)}`}>
      <a href={linkOf(incident)}>{title}</a>
      {consequences.map((text) => (
        <p key={text} class="consequence">
          {text}
        </p>
      ))}
      {!until && <ToDo remedy={remedy} />}
      <p class="muted">{notes.filter(Boolean).join(' · ')}</p>
    </li>
  )
}

/** With `site`, only the incidents of that site. */
export function IncidentList({ incidents, site }: { incidents: Incident[]; site?: string }) {
  return (
    <ul class="list">
      {incidents
        .filter(({ sites }) => site === undefined || sites.includes(site))
        .map((incident) => (
          <IncidentItem key={`${incident.id} ${incident.since}`} incident={incident} />
        ))}
    </ul>
  )
}
