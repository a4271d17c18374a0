/** How a pod's annotations ask to be treated during a backup. Pure. */
import { goDurationMs, parseDuration } from '../../../../../../api/schema/form.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'

export const podAnnotations = {
  pre: 'skein.local/pre-backup',
  post: 'skein.local/post-backup',
  container: 'skein.local/backup-container',
  timeout: 'skein.local/backup-timeout',
  freeze: 'skein.local/backup-freeze',
} as const

const maxHookMinutes = 60

export interface Hook {
  phase: 'pre' | 'post'
  container: string
  command: string[]
  timeoutMs: number
  continuesOnError: boolean
}

export interface PodPolicy {
  pre?: Hook
  post?: Hook
  /** The longest freeze. 0: the pod is not frozen. */
  freezeMs: number
}

/** Throws if an annotation is invalid. The message never contains a command, which may hold a password. */
export function podPolicy(pod: Pod): PodPolicy {
  const freezeMs = durationOf(pod, podAnnotations.freeze, 5) ?? 10_000
  return { pre: hookOf(pod, 'pre'), post: hookOf(pod, 'post'), freezeMs }
}

function hookOf(pod: Pod, phase: Hook['phase']): Hook | undefined {
  const annotations = pod.metadata?.annotations ?? {}
  const isOwn = annotations[podAnnotations[phase]] !== undefined
  // Velero takes a hook without a phase as a pre-backup hook.
  const hasPhase = phase === 'post' || annotations['pre.hook.backup.velero.io/command'] !== undefined
  const velero = (key: string) => `${hasPhase ? `${phase}.` : ''}hook.backup.velero.io/${key}`
  const name = isOwn ? podAnnotations[phase] : velero('command')
  const text = annotations[name]?.trim()
  const usesOwn = isOwn || !text
  const timeoutMs =
    (usesOwn
      ? durationOf(pod, podAnnotations.timeout, maxHookMinutes)
      : veleroTimeoutMs(annotations[velero('timeout')])) || 30_000
  if (!text) return undefined
  const command =
    /^\[\s*["'\]]/.test(text) && text.endsWith(']') ? arrayOf(name, text) : isOwn ? ['/bin/sh', '-c', text] : [text]
  // On a local-path volume, fsfreeze would freeze the host's file system. Freezing the pod takes its place.
  if (command[0]!.split('/').at(-1) === 'fsfreeze') return undefined
  if (/\bfsfreeze\b/.test(text)) throw new Error(`${name}: remove fsfreeze, which would freeze the node's file system`)
  return {
    phase,
    command,
    timeoutMs,
    container:
      annotations[isOwn ? podAnnotations.container : velero('container')] ?? pod.spec?.containers[0]?.name ?? '',
    continuesOnError: !isOwn && annotations[velero('on-error')] === 'Continue',
  }
}

/** Velero takes any Go duration and ignores other values, so neither may prevent a backup. 0 means the default. */
function veleroTimeoutMs(text = ''): number {
  return Math.min(Math.max(0, parseDuration(text) ?? 0) / 1e6, maxHookMinutes * 60_000)
}

function arrayOf(name: string, text: string): string[] {
  try {
    const words = JSON.parse(text) as unknown[]
    if (words.length > 0 && words.every((word) => typeof word === 'string')) return words
  } catch {
    // Reported below, without the text.
  }
  throw new Error(`${name}: expected a command, or a JSON array of strings`)
}

function durationOf(pod: Pod, name: string, maxMinutes: number): number | undefined {
  const text = pod.metadata?.annotations?.[name]
  if (text === undefined) return undefined
  const ms = goDurationMs(text)
  if (ms === undefined || ms > maxMinutes * 60_000)
    throw new Error(`${name}: expected a duration from 0s to ${maxMinutes}m, such as 30s`)
  return ms
}
