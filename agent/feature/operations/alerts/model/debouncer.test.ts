import { expect, test } from 'bun:test'
import { Debouncer } from './debouncer.ts'

const base = { id: 'a', text: '', nodes: [], isConfirmed: false, isMuted: false }
const dead = { ...base, title: 'a is down', isDiagnosis: true }
const hung = { ...dead, title: 'the agent on a is not responding' }

test('a changed diagnosis is sent once, if it outlasts the delay by a minute', () => {
  const debouncer = new Debouncer()
  const due = (seconds: number, alert: typeof dead, ...open: (typeof dead)[]) =>
    debouncer.due({ active: [alert], open, uncertain: [], nowMs: seconds * 1000 }, 10_000)?.wrong[0]?.title
  expect([due(0, dead), due(10, dead)]).toEqual([undefined, dead.title])
  expect([due(11, hung, dead), due(80, hung, dead), due(81, hung, dead)]).toEqual([undefined, undefined, hung.title])
  expect([due(82, hung, hung), due(500, hung, hung)]).toEqual([undefined, undefined])
  for (const quiet of [
    { ...dead, isMuted: true },
    { ...dead, isDiagnosis: false },
  ])
    expect([due(600, quiet, hung), due(900, quiet, hung)]).toEqual([undefined, undefined])
})

test('a warning that becomes critical is sent again, but not one that eases', () => {
  const debouncer = new Debouncer()
  const due = (seconds: number, severity: 'warning' | 'critical', sent: 'warning' | 'critical') =>
    debouncer.due(
      { active: [{ ...base, severity }], open: [{ ...base, severity: sent }], uncertain: [], nowMs: seconds * 1000 },
      10_000,
    )?.wrong[0]?.severity
  expect([due(0, 'critical', 'warning'), due(10, 'critical', 'warning')]).toEqual([undefined, 'critical'])
  for (const severity of ['critical', 'warning'] as const)
    expect([due(20, severity, 'critical'), due(99, severity, 'critical')]).toEqual([undefined, undefined])
})
