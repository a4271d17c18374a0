import { expect, mock, spyOn, test } from 'bun:test'
import { forgetRemovedServers, reviewBans } from './cleanup.ts'
import { logWith, pod } from './test/log-with.ts'

/** Main has the object `before` until it is refreshed. */
function mainWith(calls: string[], before?: object, after?: object, meanwhile?: () => void): never {
  let metadata = before
  const refresh = async () => {
    await Promise.resolve()
    calls.push('refresh')
    metadata = after
    meanwhile?.()
  }
  return { view: () => ({ get: () => metadata && { object: { metadata } } }), refresh } as never
}
const same = { uid: 'first' }
const running = [{ ...same, isRunning: true }]

test.each<[string, boolean, object[] | undefined, object[], string]>([
  ['the worker has not started', false, undefined, [same, same], ''],
  ['the worker has dropped it', false, [{ uid: 'other' }], [], 'unban'],
  ['main wants it', false, running, [same, same], 'refresh unban'],
  ['only an outdated main wants it', false, running, [same], 'refresh'],
  ['main has its successor', false, running, [{ uid: 'second' }], ''],
  ['main is deleting it', false, running, [{ ...same, deletionTimestamp: 'now' }], ''],
  ['it is of a Job, and has a sandbox', true, running, [same, same], 'kill'],
  ['it is of a Job, and has no sandbox', true, [same], [], 'unban'],
])('a banned pod: %s', async (_, isExclusiveJob, local, [before, after], expected) => {
  const calls: string[] = []
  const worker = { localPods: () => local, kill: () => calls.push('kill') }
  await reviewBans(
    { name: 'a', banned: [{ ...pod, isExclusiveJob }], unban: () => calls.push('unban') },
    worker as never,
    mainWith(calls, before, after),
  )
  expect(calls.join(' ')).toBe(expected)
})

test('without a ban, the pods are not even listed', async () => {
  const localPods = mock()
  await reviewBans({ name: 'a', banned: [], unban() {} }, { localPods } as never, mainWith([]))
  expect(localPods).not.toHaveBeenCalled()
})

test.each([
  ['is gone', 'barrier refresh commit'],
  ['is a member', ''],
  ['has a Node', ''],
  ['has a new Node', 'barrier refresh'],
  ['has a new pod', 'barrier refresh'],
  ['promises again', 'barrier refresh'],
])('the records of a server that %s', async (fate, expected) => {
  const [calls, log] = [[] as string[], logWith({ 'guards/b': {} }, 'a')]
  log.own.barrier = async () => {
    await Bun.sleep(1)
    calls.push('barrier')
    if (fate === 'has a new pod') log.put({ 'pods/db': { node: 'b' } })
  }
  spyOn(log.client, 'commit').mockImplementation(() => Bun.sleep(1).then(() => calls.push('commit')))
  const [before, after] = ['has a Node', 'has a new Node'].map((one) => (fate === one ? {} : undefined))
  const main = mainWith(calls, before, after, () => fate === 'promises again' && log.put({ 'guards/b': {} }))
  await forgetRemovedServers(log, main, () => fate === 'is a member')
  expect(calls.join(' ')).toBe(expected)
})

test.each([
  [['a', 'a'], 1],
  [['a', 'b'], 0],
])('a banned file server whose volumes have the primaries %j is unbanned %d times', async (volumes, count) => {
  const [banned, unban] = [[{ ...pod, uid: 'a'.repeat(32), volumes }], mock()]
  const get = (_: object, __: string, primary: string) => ({ object: { status: { primary } } })
  const main = { view: () => ({ get }), refresh: mock() }
  await reviewBans({ name: 'a', banned, unban }, { localPods: () => banned } as never, main as never)
  expect(unban).toHaveBeenCalledTimes(count)
})
