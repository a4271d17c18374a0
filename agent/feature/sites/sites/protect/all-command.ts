/** `skein protect --all`. A namespace that cannot be protected is reported, and does not hold up the others. */
import { printResult } from '../../../../framework/command/print-result.ts'
import { askNode, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import type { CommandContext } from '../../../../framework/command.ts'
import { planProtectAllCall, planProtectionCall, protectAllCall } from './rpc.ts'
import { begin, progressOf, settled } from './steps.ts'

export type AllFlags = RunningNodeFlags & { site?: string; off?: boolean }

const notProtected = (line: string): string => `Not protected: ${line}`

export async function previewAll(flags: AllFlags, context: CommandContext): Promise<string[]> {
  const { site, steps, namespaces, unprotected } = await askNode(flags, planProtectAllCall, {
    site: flags.site,
    off: flags.off,
  })
  await forEach(namespaces, unprotected, async (namespace) => {
    const plan = await askNode(flags, planProtectionCall, { namespace, site, keepsFolders: true })
    steps.push(...plan.steps.map((step) => `${namespace}: ${step}`))
    return plan.unprotected
  })
  for (const line of unprotected) progressOf(context)(notProtected(line))
  return steps
}

export async function runAll(flags: AllFlags, context: CommandContext): Promise<number> {
  const progress = progressOf(context)
  const { site, steps, namespaces, unprotected } = await askNode(flags, protectAllCall, {
    site: flags.site,
    off: flags.off,
  })
  for (const step of steps) progress(`- ${step}`)
  const notes = new Set<string>()
  const begun = await forEach(namespaces, unprotected, async (namespace) => {
    const plan = await begin(flags, { namespace, site, keepsFolders: true }, progress)
    steps.push(...plan.steps.map((step) => `${namespace}: ${step}`))
    return []
  })
  const done = await forEach(begun, unprotected, async (namespace) => {
    const plan = await settled(flags, { namespace, site, keepsFolders: true }, progress)
    for (const note of plan.notes) notes.add(note)
    return plan.unprotected
  })
  const ok = unprotected.length === 0
  const summary = flags.off
    ? 'New namespaces will not be protected. The existing ones stay as they are.'
    : ok
      ? 'All namespaces are protected, and new ones will be.'
      : 'New namespaces will be protected, but something is left.'
  const result = { ok, site, namespaces: done, steps, unprotected, notes: [...notes] }
  printResult(context, result, [summary, ...notes, ...unprotected.map(notProtected)].join('\n'))
  return ok ? 0 : 1
}

/** Adds each failure, and each line that `step` returns, to `unprotected`. Returns the namespaces that had neither. */
async function forEach(
  namespaces: readonly string[],
  unprotected: string[],
  step: (namespace: string) => Promise<string[] | undefined>,
): Promise<string[]> {
  const passed: string[] = []
  for (const namespace of namespaces) {
    const lines = (await step(namespace).catch(({ message }: Error) => [message])) ?? []
    unprotected.push(...lines.map((line) => `namespace ${namespace}: ${line}`))
    if (lines.length === 0) passed.push(namespace)
  }
  return passed
}
