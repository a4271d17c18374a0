import { expect, test } from 'bun:test'
import { differences, kubeletResults } from './differences.ts'

test('each listed fact differs from what the kubelet did', () => {
  const listed = Object.values(differences).flatMap((scenes) => Object.entries(scenes))
  const needless = listed.flatMap(([title, facts]) =>
    Object.keys(facts).flatMap((key) => (kubeletResults[title]![key] === facts[key] ? `${title}: ${key}` : [])),
  )
  expect(needless).toEqual([])
})

test('the reference lists the same differences', async () => {
  const page = await Bun.file(`${import.meta.dir}/../../../docs/reference/kubernetes.md`).text()
  const section = page.split('\n## ').find((text) => text.startsWith('Differences from the kubelet'))!
  const situations = [...section.matchAll(/^\| (.*?) *\|/gm)].slice(2).map(([, text]) => text)
  expect(situations).toEqual(Object.keys(differences))
})
