import { expect, test } from 'bun:test'
import type { RunningNode } from '../../../../framework/feature.ts'
import { networkTransportsCall } from '../../../../network/rpc.ts'
import { ownReport } from './report.ts'

test('a report wakes no path of the pod network, and ignores the old round trip of an idle one', async () => {
  const requests: unknown[] = []
  const call = async (called: unknown, request: unknown) => {
    if (called !== networkTransportsCall) return undefined
    requests.push(request)
    return [
      { node: 's2', roundTripMs: 90, loss: 0.1 },
      { node: 's3', roundTripMs: 90, isIdle: true },
    ]
  }
  const links = ['s2', 's3'].map((node) => ({ node, state: 'connected', rttMs: 20 }))
  const running = { status: async () => ({ parts: [], links }), admin: { call } }
  const report = await ownReport(running as unknown as RunningNode)
  expect(requests).toEqual([{ isPassive: true }])
  expect(report.links).toEqual([
    { node: 's2', rttMs: 90, loss: 0.1 },
    { node: 's3', rttMs: 20 },
  ])
})
