import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdtempSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hasRoot } from '../../../../../test/lab/root.ts'
import { diskUsage } from '../../../../worker/volume/filesystem/disk-usage.ts'
import { readAttributes, writeAttributes } from './file-metadata.ts'
import { TreeCopy } from './tree-copy.ts'

let root: string
let copy: TreeCopy
const { signal } = new AbortController()
const live = { signal, settledBeforeMs: Number.POSITIVE_INFINITY }

function sh(script: string, folder = 'from'): string {
  const { exitCode, stdout, stderr } = Bun.spawnSync(['sh', '-ec', script], { cwd: join(root, folder) })
  if (exitCode !== 0) throw new Error(stderr.toString())
  return stdout.toString('latin1')
}

function expectEqualTrees(): void {
  const listing = `find . -printf '%p %y %m %U %G %n %T@ %l\\n' -type f -size -9M -exec cksum {} + | LC_ALL=C sort`
  expect(sh(listing, 'to')).toBe(sh(listing))
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'tree-copy-'))
  sh('mkdir from to outside', '.')
  copy = new TreeCopy(join(root, 'from'), join(root, 'to'))
})
afterEach(() => void sh(`rm -r ${root}`, '.'))

test('keeps modes, times, links, attributes, holes, special files and names that are not UTF-8', async () => {
  sh(`mkdir -m 2750 d; head -c 2500000 /dev/urandom >d/a; ln d/a b; ln d/a c; ln -s ../outside link; mkfifo fifo
    echo x >"$(printf 'caf\\351')"; ln -s "$(printf '\\377')" odd; touch -d 2001-02-03 empty
    truncate -s 500G sparse; echo end >>sparse; ${hasRoot ? 'chown -h 70:71 . b link;' : ''} chmod 4711 b`)
  const attributes = new Map([
    ['user.a', Buffer.from([0, 255])],
    ['user.empty', Buffer.alloc(0)],
  ])
  writeAttributes(Buffer.from(join(root, 'from/b')), attributes)
  await copy.run({ signal })
  expectEqualTrees()
  expect(readAttributes(Buffer.from(join(root, 'to/d/a')))).toEqual(attributes)
  expect(statSync(join(root, 'to/sparse')).blocks).toBeLessThan(100)
  expect(sh('tail -c 4 sparse', 'to')).toBe('end\n')
})

test('a second pass follows every kind of change, and never writes through a link', async () => {
  sh(`mkdir x y gone; echo 1 >x/f; echo 2 >y/f; touch -r x/f y/f gone/f; echo old >a; ln a b; ln -s ../outside link
    head -c 3000000 /dev/urandom | tee punched shrunk >edited; echo same >c; echo same >d`)
  await copy.run(live)
  sh(`mv x z; mv y x; mv z y; rm -r gone b link; echo file >gone; echo new >b; mkdir link; touch link/f; ln -f c d
    truncate -s 0 punched; truncate -s 3000000 punched; truncate -s 5000 shrunk
    printf abc | dd of=edited bs=1 seek=1048575 conv=notrunc; touch -r ../to/edited edited`)
  await copy.run({ signal })
  expectEqualTrees()
  expect(sh('ls', 'outside')).toBe('')
})

/** Runs a script in a new directory whose path has 251 bytes for each level. */
const deep = (levels: number, script: string, folder?: string): string =>
  sh(`for i in $(seq ${levels}); do mkdir -p ${'d'.repeat(250)}; cd -P ${'d'.repeat(250)}; done; ${script}`, folder)

test('follows paths that are too long for a system call, up to a limit that names the path', async () => {
  deep(40, `echo data >a; ln a b; ln a ${root}/from/top; ln -s a link; mkfifo fifo; mkdir gone; touch gone/file`)
  await copy.run(live)
  deep(40, 'rm -r gone')
  await copy.run({ signal })
  const listing = `find . -printf '%p %y %m %n %T@ %l\\n' | sort; cat b`
  expect(deep(40, listing, 'to')).toBe(deep(40, listing))
  expect(await diskUsage(join(root, 'to'), undefined, () => 1)).toBe(44)
  deep(70, 'true')
  await expect(copy.run(live)).rejects.toThrow(/from\/d+\.\.\.d+" is longer than 16384 bytes/)
})

test('skips only files that had settled before the previous pass', async () => {
  sh('echo data >file')
  expect(await copy.run({ signal, settledBeforeMs: 1 })).toBe(5)
  expect(await copy.run(live)).toBe(5)
  expect(await copy.run({ signal })).toBe(0)
})
