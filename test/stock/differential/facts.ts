import type { ContainerState, ContainerStatus, Event, Pod } from '../../../api/schema/generated/types/core-v1.ts'

/** What a user can observe, without times, IDs and the wording of messages. */
export type Facts = Record<string, string>

export function containersOf({ status }: Pod): ContainerStatus[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
}

export const hasEnded = ({ status }: Pod): boolean => status?.phase === 'Succeeded' || status?.phase === 'Failed'

const joined = (words: unknown[], separator = ' '): string => words.filter(Boolean).join(separator)

function stateText({ running, waiting, terminated }: ContainerState = {}): string {
  if (terminated) return `${terminated.reason}(${terminated.exitCode})`
  return running ? 'running' : (waiting?.reason ?? '')
}

function containerText({ state, lastState, started, ready, restartCount }: ContainerStatus): string {
  const last = stateText(lastState)
  const restarts = restartCount && `${restartCount} restarts`
  return joined([stateText(state), started && 'started', ready && 'ready', restarts, last && `last ${last}`], ', ')
}

function eventsText(events: Event[], type: string): string {
  const names = events
    // The kubelet records ExceededGracePeriod only if the machine is slow.
    .filter((event) => event.type === type && event.reason !== 'ExceededGracePeriod')
    .map(({ involvedObject, reason }) => joined([/\{(.*)\}/.exec(involvedObject.fieldPath ?? '')?.[1], reason], ':'))
  return [...new Set(names)].sort().join(' ')
}

/** @param history every version of the pod, the newest last */
export function factsOf(history: Pod[], events: Event[], journal: string[]): Facts {
  const pod = history.at(-1)!
  const { phase, reason, conditions = [] } = pod.status ?? {}
  const wasEarly = history.some((one) => hasEnded(one) && containersOf(one).some(({ state }) => state?.running))
  const author = (line: string): string => line.split(' ')[0]!
  return {
    phase: joined([phase, reason, wasEarly && '(reported while a container ran)']),
    conditions: conditions
      .filter(({ type }) => type !== 'PodScheduled')
      .map(({ type, status, reason }) => `${status === 'True' ? '' : '!'}${joined([type, reason], ':')}`)
      .sort()
      .join(' '),
    ...Object.fromEntries(containersOf(pod).map((container) => [container.name, containerText(container)])),
    events: eventsText(events, 'Normal'),
    warnings: eventsText(events, 'Warning'),
    // Containers run concurrently, so only the order of each container's own lines is compared.
    journal: journal.toSorted((a, b) => author(a).localeCompare(author(b))).join('; '),
  }
}
