import { expect, test } from 'bun:test'
import { isOlder } from './version.ts'

test('versions have the same order as in dpkg', () => {
  const versions = [
    '1.0',
    '1.0-0',
    '1.00',
    '1.0~rc1',
    '1.0~~',
    '1.0a',
    '1.0+b1',
    '1.0.1',
    '1:0.9',
    '1.0-1-2',
    '3.5.9-1',
  ]
  versions.push('3.5.10-1', '3.5.10-1~deb13u1', '3.5.10-1+deb13u1', '1.26.12-1~bpo13+1')
  for (const a of versions) {
    for (const b of versions) {
      expect([a, b, isOlder(a, b)]).toEqual([a, b, Bun.spawnSync(['dpkg', '--compare-versions', a, 'lt', b]).success])
    }
  }
})
