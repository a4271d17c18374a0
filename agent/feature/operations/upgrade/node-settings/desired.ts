/** Reads what the cluster asks of a node, and what that node reports. Pure. */

import type { StoredObjects } from '../../../../../api/object/object-check.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { printable } from '../../../../../mesh/logger/printable.ts'
import { configMapIn, rebootLockName } from '../model/settings.ts'
import { isSettingsLock, type SettingsLock } from '../reboot/lock.ts'
import type { Values } from './combine.ts'
import { type Lines, nodeSettingsName, reportAnnotation, resolve, schemaOf } from './settings.ts'

export interface ClusterSettings {
  lines: Lines
  attempt: number
  timeoutMs: number
  settleMs: number
  /** A node of an earlier release may have stored an invalid ConfigMap. No node changes anything then. */
  problem?: string
}

const schema = schemaOf()

export function settingsIn(view: StoredObjects): ClusterSettings {
  const { values, problems } = schema.inspect(configMapIn(view, nodeSettingsName)?.data)
  const { healthTimeout = 0, minHealthy = 0, attempt = 0, ...lines } = values
  const [first] = problems
  const problem = first && `the ConfigMap ${nodeSettingsName} is invalid: ${first.key}: ${first.message}`
  return { lines, attempt, timeoutMs: healthTimeout, settleMs: minHealthy, problem }
}

export const idOf = (values: Values, attempt: number): string =>
  Bun.SHA256.hash(JSON.stringify([values, attempt]), 'hex').slice(0, 16)

export const isEmpty = (values: Values = {}): boolean => Object.keys(values).length === 0

/** `goal` names the values. Reports on other goals are out of date. */
export function desiredFor(
  { lines, attempt }: ClusterSettings,
  node: Node,
): ReturnType<typeof resolve> & { goal: string } {
  const resolved = resolve(lines, siteOf(node), node.metadata?.name)
  return { ...resolved, goal: idOf(resolved.values, attempt) }
}

/** `Pending` waits for something that passes, and `Blocked` for an administrator. `Staged` waits only for its turn. */
export const phases = ['Pending', 'Blocked', 'Staged', 'Trial', 'Done', 'Failed'] as const

export interface Report {
  goal: string
  phase: (typeof phases)[number]
  message: string
  /** Of Skein. After a downgrade, the report stays on the Node. */
  version: string
  /** The uid of the lock that the node has finished with. */
  turn?: string
}

/** An edge node may write anything. */
export function reportOn(node: Node): Report | undefined {
  try {
    const report: Report = JSON.parse(node.metadata?.annotations?.[reportAnnotation] ?? '')
    return phases.includes(report.phase) ? { ...report, message: printable(report.message.slice(0, 300)) } : undefined
  } catch {
    return undefined
  }
}

export type Turn = SettingsLock & { uid: string }

export function turnIn(view: StoredObjects): Turn | undefined {
  const { data, metadata } = configMapIn(view, rebootLockName) ?? {}
  return isSettingsLock(data) ? { ...data, uid: metadata!.uid! } : undefined
}
