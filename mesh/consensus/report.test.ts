import { expect, test } from 'bun:test'
import { decodeReportMessage, encodeReportMessage, type ReportMessage } from './report.ts'

const report = { featureLevel: 12, writeP99Ms: 300, isAlive: true, links: [] }
const answer = { machineMs: 1, clusterMs: 2, isAgreed: false }

test.each<[ReportMessage, object]>([
  [{ number: 1, report }, { report: { isFsync: true, isSparse: true } }],
  [{ number: 1, answer }, { answer: { isSparse: true } }],
])('%j arrives unchanged, and has the flags that the previous release reads', (message, flags) => {
  const bytes = encodeReportMessage(message)
  expect(decodeReportMessage(bytes)).toEqual(message)
  expect(JSON.parse(Buffer.from(bytes.subarray(1)).toString())).toMatchObject(flags)
})
