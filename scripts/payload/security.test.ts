import { expect, test } from 'bun:test'
import { resticPin } from './packages.ts'
import { isOlder, newerVersions } from './security.ts'

const bundled = `${resticPin.upstream}-1`

test("versions are compared by Debian's rules", () => {
  expect(isOlder('1.1.5+ds1-1+deb12u1', '1.1.15+ds1-2+deb13u1')).toBe(true)
  expect(isOlder('1.1.15~rc1-1', '1.1.15-1')).toBe(true)
  expect(isOlder('1.1.15+ds1-2+deb13u1', '1.1.15+ds1-2+deb13u1')).toBe(false)
})

test('what Debian has newer is told: a revision by a new build, another upstream version by its pin', () => {
  const packed = [{ name: 'restic', version: bundled }]
  const told = (version: string) => newerVersions(packed, [{ name: 'restic', version }])
  expect(told(bundled)).toEqual([])
  expect(told(`${bundled}.1`)).toEqual([
    `restic ${bundled} is bundled, Debian has ${bundled}.1: scripts/build --update-packages`,
  ])
  expect(told('1.3.0-1')).toEqual([`restic ${bundled} is bundled, Debian has 1.3.0-1: scripts/payload/packages.ts`])
  expect(newerVersions(packed, [])).toEqual([])
})
