import { expect } from 'bun:test'
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { testAsRoot } from '../../../test/lab/as-root.ts'
import { otherWriters } from './other-writers.ts'

testAsRoot('whoever may replace a file that root runs is named', () => {
  const scratch = mkdtempSync('/tmp/skein-writers-')
  try {
    const folder = join(scratch, 'folder')
    const file = join(folder, 'skein')
    mkdirSync(folder)
    writeFileSync(file, '')
    expect(otherWriters(file)).toBeUndefined()
    symlinkSync(file, join(scratch, 'link'))
    chownSync(folder, 12345, 12345)
    for (const path of [file, join(scratch, 'link')]) expect(otherWriters(path)).toBe(`user 12345 owns ${folder}`)
    chownSync(folder, 0, 0)
    chmodSync(file, 0o777)
    expect(otherWriters(file)).toBe(`all users may write to ${file}`)
  } finally {
    rmSync(scratch, { recursive: true })
  }
})
