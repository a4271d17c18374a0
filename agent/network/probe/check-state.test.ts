import { expect, test } from 'bun:test'
import { CheckState, type Outcome } from './check-state.ts'

function attempts(verdict: CheckState, outcome: Outcome, ...seconds: number[]): void {
  for (const second of seconds) verdict.note(outcome, second * 1000, second * 1000 + (outcome === 'failed' ? 3500 : 1))
}

function bothPassing() {
  const [local, remote] = [new CheckState(), new CheckState()]
  for (const verdict of [local, remote]) attempts(verdict, 'passed', 0)
  return { local, remote }
}

test('a failure is not reported before the check that it depends on has been repeated', () => {
  const { local, remote } = bothPassing()
  attempts(remote, 'failed', 1, 6, 11)
  expect([remote.state, remote.failsDespite(local)]).toEqual(['failing', false])
  attempts(local, 'passed', 12)
  expect(remote.failsDespite(local)).toBe(true)
})

test('a failure that followed from another is not reported when that one ends, unless it happens again', () => {
  const { local, remote } = bothPassing()
  for (const verdict of [local, remote]) attempts(verdict, 'failed', 10, 15, 20)
  expect(remote.failsDespite(local)).toBe(false)
  attempts(local, 'passed', 30)
  expect(remote.failsDespite(local)).toBe(false)
  attempts(remote, 'failed', 35)
  attempts(local, 'passed', 40)
  expect(remote.failsDespite(local)).toBe(true)
})
