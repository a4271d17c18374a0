import type { KubernetesObject } from '../../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../../api/object/resource-ref.ts'
import { events } from '../../../../../../api/schema/generated/resources.ts'
import type { Event } from '../../../../../../api/schema/generated/types/core-v1.ts'
import type { Diagnosis } from '../../../../operations/alerts/index.ts'
import type { Facts, Finding } from './facts.ts'

/** The limit for the pods, backends or incidents that are listed for one object. */
export const maxListed = 3

export const unhealthy = (findings: Finding[]): Finding[] => findings.filter(({ isHealthy }) => !isHealthy)

export function limited(findings: Finding[], plural: string): Finding[] {
  const rest = findings.length - maxListed
  return rest > 1 ? [...findings.slice(0, maxListed), { text: `${rest} more ${plural} are not shown` }] : findings
}

export function ageText({ nowMs }: Facts, time: string | number): string {
  const seconds = Math.max(0, Math.round((nowMs - new Date(time).getTime()) / 1000))
  if (seconds < 120) return `${seconds} s`
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`
}

export function missing(ref: ResourceRef, name: string): Finding {
  const called = `${ref.kind} ${name}`
  return {
    text: `It needs ${called}, which does not exist`,
    action: `create ${called}, or correct the name`,
    missing: { ref, name },
  }
}

export const ifMissing = (facts: Facts, ref: ResourceRef, name: string): Finding[] =>
  facts.get(ref, name) === undefined ? [missing(ref, name)] : []

export const hidden = (what: string): Finding => ({ text: `You lack the permission to read ${what}` })

/** An event may be out of date, so its age is always shown. */
export function lastEvent(
  facts: Facts,
  objects: KubernetesObject[],
  matches: (event: Event) => boolean = ({ type }) => type === 'Warning',
  since?: string,
): Finding[] {
  const uids = new Set(objects.map(({ metadata }) => metadata?.uid))
  const timeMs = (one: Event): number =>
    Date.parse(one.lastTimestamp ?? one.eventTime ?? one.metadata!.creationTimestamp!)
  return (facts.list(events) ?? [])
    .filter((one) => uids.has(one.involvedObject?.uid) && matches(one) && !(since && timeMs(one) < Date.parse(since)))
    .sort((a, b) => timeMs(a) - timeMs(b))
    .slice(-1)
    .map((one) => ({ text: `${one.reason} was reported ${ageText(facts, timeMs(one))} ago: ${one.message}` }))
}

/** The actions of the root causes. */
export function actionsOf({ causes = [], action }: Finding): string[] {
  const deeper = causes.flatMap(actionsOf)
  return deeper.length > 0 || !action ? deeper : [action]
}

export const findingsOf = (diagnosis?: Diagnosis): Finding[] =>
  diagnosis
    ? [
        {
          text: diagnosis.because.replace(/^(its?|the) /, (word) => word[0]!.toUpperCase() + word.slice(1)),
          action: diagnosis.remedy,
        },
      ]
    : []
