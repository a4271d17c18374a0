import { expect, test } from 'bun:test'
import { cutPower } from './power-cut.ts'

test('after a power cut all acknowledged batches are there, and no half ones: 60 cut points', async () => {
  expect(await cutPower({ batches: 150, cuts: 60, seed: 1 })).toBeGreaterThan(0)
}, 600_000)

const killed = { batches: 300, cuts: 40, kills: 12 }

test('nor after kills between write and sync, each followed by a start: 12 kills, 40 cut points', async () => {
  await cutPower({ ...killed, seed: 2 })
}, 600_000)

test('noticed: what a killed process left is believed before it is synced', async () => {
  const cutting = cutPower({ ...killed, seed: 3, isOpenedUnsynced: true })
  expect(String(await cutting.catch((error) => error))).toMatch(/was acknowledged, \d+ is the last|was saved and is/)
}, 600_000)
