import { expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageManager } from '../../package.json'
import { clientTargets } from '../executable/client.ts'
import { clientsPin, goPins } from '../payload/go-pins.ts'
import { packagePins } from '../payload/packages.ts'
import { formatLock, lockFile, packageKey, parseLock, readLock } from './lock-file.ts'
import { noticeText } from './notice.ts'
import { checksumFiles, packagesOfAllBuilds } from './wanted.ts'

const lock = readLock()

test('the lock file follows the pins, bun.lock and go.sum: run scripts/lock --keep-versions', () => {
  expect(lock.debian.map(packageKey).sort()).toEqual(packagesOfAllBuilds().map(packageKey).sort())
  expect(lock.others.filter(({ kind }) => kind !== 'bun')).toEqual(checksumFiles())
  const buns = lock.others.filter(({ kind }) => kind === 'bun')
  expect(buns.map(({ version }) => `bun@${version}`)).toEqual(clientTargets.map(() => packageManager))
})

test('NOTICE is generated from it, and names every bundled package: run scripts/lock --keep-versions', () => {
  const notice = readFileSync(join(import.meta.dir, '../../NOTICE'), 'utf8')
  expect(notice).toBe(noticeText(lock))
  const names = [...packagePins.map(({ name }) => name), ...[...goPins, clientsPin].map(({ module }) => module)]
  expect(names.filter((name) => !notice.includes(`\n  ${name} `))).toEqual([])
})

test('it is read as it was written, and a merge conflict is an error', () => {
  const text = readFileSync(lockFile, 'utf8')
  expect(formatLock(parseLock(text.replaceAll('\n', '\r\n')))).toBe(text)
  expect(() => parseLock(`# comment\n<<<<<<< HEAD\n${text}`)).toThrow('line 2 of scripts/inputs.lock is damaged')
})
