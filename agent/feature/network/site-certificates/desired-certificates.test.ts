import { expect, test } from 'bun:test'
import { HostOwners } from '../ingress/index.ts'
import { desiredCertificatesOf } from './desired-certificates.ts'

test('an object that asks for too many names gets one warning', () => {
  const asks = Array.from({ length: 4097 }, (_, at) => ({ secretName: `s${at}`, hosts: [`${at}.test`] }))
  const owners = new HostOwners({ list: () => [], get: () => undefined })
  const { warnings } = desiredCertificatesOf([{ object: { metadata: {} }, asks }], owners)
  expect(warnings.map(({ message }) => message)).toEqual([expect.stringContaining('more than 4,096 names')])
})
