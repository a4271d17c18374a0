/** Disks that go back in time, and damaged blocks, on real images. */
import { expect, setDefaultTimeout, test } from 'bun:test'
import { renameSync, rmSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import { dataOnlyOn, unverifiedSuccessors } from '../control/node-removal.ts'
import { confirmPrimary } from '../decision/promote.ts'
import type { SceneNode } from './test/copy-scene.ts'
import { s1, s2, scene, startSceneForEachTest } from './test/each-scene.ts'

setDefaultTimeout(300_000)
startSceneForEachTest()

function copyWord(word: string): Promise<void> {
  writeFileSync(s1.path('word'), word)
  return s2.untilHas('word', word)
}

/** Puts the primary's disk back to Monday while the copy, which has Tuesday, is cut off. */
async function rollBack(logId: string): Promise<void> {
  await scene.create()
  await copyWord('monday')
  const saved = `${s1.directory}.saved`
  await s1.whileOff(() => runDiskProgram(['cp', '-a', '--sparse=always', s1.directory, saved]))
  await s1.untilPrimary()
  await copyWord('tuesday')
  s2.cut()
  s1.logId = logId
  await s1.whileOff(() => {
    rmSync(s1.directory, { recursive: true })
    renameSync(saved, s1.directory)
  })
}

const untilError = (text: string) => scene.until(text, async () => (await s1.report()).error?.includes(text) ?? false)

test('a primary whose disk went back waits for its copy, and then for a person', async () => {
  await rollBack('reset')
  await untilError('waiting for the copy on s2')
  s2.heal()
  scene.change(scene.state())
  await untilError('skein volumes promote shop/v --to s2')
  expect(await s1.report()).toMatchObject({ isWaiting: true })
  scene.change(confirmPrimary(scene.state()))
  await s2.untilHas('word', 'monday')
  expect(await s2.read('diverged', 'word')).toEqual(['tuesday'])
})

test('a rollback that nobody has noticed does not overwrite the newer copy', async () => {
  await rollBack('first')
  await s1.untilPrimary()
  const { sequence } = (await s2.report()).newest!
  await scene.until('the sequence numbers were used again', async () => {
    writeFileSync(s1.path('word'), 'wednesday')
    return ((await s1.report()).head?.sequence ?? 0) > sequence
  })
  s2.heal()
  await s2.untilHas('word', 'wednesday')
  expect(await s2.read('diverged', 'word')).toEqual(['tuesday'])
})

test('a holder is given up only when its successor has been verified', async () => {
  const word = 'unmistakable'.repeat(1000)
  const damage = (node: SceneNode) =>
    node.whileOff(async () => {
      await using file = await open(`${node.image().directory}/image`, 'r+')
      await file.write('damage', (await file.readFile()).indexOf(word))
    })
  const volumes = () => [...scene.volumes.values()]
  await scene.create('v', { sizeBytes: 2 ** 20 })
  await copyWord(word)
  const { directory } = s2.image()
  await damage(s2)
  await scene.until('it is mounted', async () => (await s2.report()).newest !== undefined)
  await scene.until(
    'it is verified',
    async () => (await unverifiedSuccessors('s1', volumes(), scene.reports)).length === 0,
  )
  expect(s2.image().directory).not.toBe(directory)
  await s2.untilHas('word', word)

  await damage(s1)
  await s1.untilPrimary()
  expect(await dataOnlyOn('s2', volumes(), scene.reports)).toEqual([
    'the only intact copy of PVC shop/v (the image on s1 is damaged)',
  ])
})
