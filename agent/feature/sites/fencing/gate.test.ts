import { expect, mock, test } from 'bun:test'
import { FencingGate } from './gate.ts'

type Facts = ReturnType<FencingGate['factsOf']>
const waiting = { isRunnable: false, hasFreezer: true, lacksQuorum: false, isReplaced: false }
const runnable = { ...waiting, isRunnable: true }

test.each<[Facts, boolean, string]>([
  [undefined, true, 'starts'],
  [runnable, true, 'starts'],
  [{ ...runnable, hasFreezer: false }, false, 'starts'],
  [{ ...runnable, hasFreezer: false }, true, 'no cgroup freezer'],
  ['banned', false, 'may have been replaced'],
  [waiting, true, 'its guard runs'],
  [{ ...waiting, lacksQuorum: true }, true, 'no quorum'],
  [{ ...waiting, isReplaced: true }, true, 'to another pod'],
])('the verdict of the gate, case %#', (facts, isRunning, text) => {
  const gate = new FencingGate(mock(), () => facts)
  expect(gate.hold({}, isRunning)?.message ?? 'starts').toContain(text)
  expect(gate.onHold).toHaveBeenCalledTimes(text === 'starts' ? 0 : 1)
  expect(gate.isHolding).toBe(text !== 'starts')
})

test('held pods are woken once when the verdict on any of them changes', () => {
  const facts: Record<string, Facts> = { a: waiting, b: waiting }
  const gate = new FencingGate(mock(), ({ metadata }) => facts[metadata!.uid!])
  for (const uid of 'ab') gate.hold({ metadata: { uid } }, false)
  expect(gate.hasChanged()).toBe(false)
  facts.a = runnable
  expect([gate.hasChanged(), gate.hasChanged()]).toEqual([true, false])
})
