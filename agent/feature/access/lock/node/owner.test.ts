import { expect, onTestFinished, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { dataDirectoryAt } from '../../../../framework/data-directory.ts'
import type { Header } from '../state/header.ts'
import type { LockContext } from './needs.ts'
import { OwnLock } from './own-lock.ts'
import { Owner } from './owner.ts'

/** A restored node, whose slot is held by a node of the former cluster. */
function restoredOwner(): Owner {
  const root = mkdtempSync(join(tmpdir(), 'skein-owner-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  mkdirSync(dataDirectoryAt(root).volumes, { recursive: true })
  const context = { root, members: { node() {} } } as unknown as LockContext
  const header = { methods: ['neighbour'], slots: [{ method: 'neighbour', holder: 'b', source: 'b' }] } as Header
  return Object.assign(new Owner(context), { lock: new OwnLock(context, header, Buffer.alloc(64), () => {}) })
}

test('a slot whose holder is not a member gets no trial, and does not count as working', () => {
  expect(restoredOwner().required().unlockers[0]!.problem).toContain('not a member')
})

test('the method manual is refused while another method would still unlock the node', async () => {
  await expect(restoredOwner().enable({ methods: [] }, '')).rejects.toThrow('skein lock remove')
})
