import { expect, test } from 'bun:test'
import { systemClock } from '../clock/clock.ts'
import { MemoryLinkNetwork } from '../link/test/memory-links.ts'
import { OwnReport } from './own-report.ts'
import { decodeReportMessage, encodeReportMessage, type Report } from './report.ts'

const received = (report: Report) => decodeReportMessage(encodeReportMessage({ number: 1, report }))

test('the leader gets the disk speed of this release, and ignores that of 0.3.0', () => {
  const links = new MemoryLinkNetwork().join('1')
  const own = new OwnReport({ links, clock: systemClock, tickMs: 100, writeP99Ms: () => 300, isStanding: () => true })
  expect(received(own.describe())).toMatchObject({ report: { writeP99Ms: 300 } })
  expect(received({ featureLevel: 8, writeP99Ms: 300, links: [] })).toMatchObject({
    report: { featureLevel: 8, writeP99Ms: undefined },
  })
})
