import { expect, test } from 'bun:test'
import { serviceNamed } from './targets.ts'

const named = (labels: string) => serviceNamed(labels.split(' '), 'cluster.local')

test.each(['web shop', 'web-0 web shop', '_http _tcp web shop'])('%s belongs to a Service', (labels) => {
  expect(named(`${labels} svc cluster local`)).toEqual({ namespace: 'shop', name: 'web' })
})

test.each([
  'shop svc cluster local',
  'web shop pod cluster local',
  'web shop svc example com',
  'web shop/services/a svc cluster local',
  'web.bank shop svc cluster local',
  '',
])('"%s" belongs to no Service', (labels) => {
  expect(named(labels)).toBeUndefined()
})
