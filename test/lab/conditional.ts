/** Tests that cannot run everywhere. A skipped test has its reason in its name, where `scripts/test` reads it. */

import { describe, test } from 'bun:test'

type DeclareTest = (name: string, body: (() => void) | (() => Promise<unknown>), timeoutMs?: number) => void

/** `reason` says what is missing, such as "needs IPv6". A download that fails is a failure, and no reason to skip. */
export function testIf(canRun: boolean, reason: string): DeclareTest {
  return canRun ? test : (name, body) => test.skip(`${name} [skipped: ${reason}]`, body)
}

export function describeIf(canRun: boolean, reason: string): (name: string, body: () => void) => void {
  return canRun ? describe : (name, body) => describe.skip(`${name} [skipped: ${reason}]`, body)
}
