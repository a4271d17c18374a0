import { describe, expect, test } from 'bun:test'
import { mayUseImage, type NamedImage, type PullState, repositoryOf, withPulled } from './pull-access.ts'

const none: PullState = { images: {}, begun: [] }
const image = (over: Partial<NamedImage> = {}): NamedImage => {
  const name = over.name ?? 'reg.test/app:1'
  return { id: 'sha256:1', name, repository: repositoryOf(name), knownNames: ['reg.test/app:1'], ...over }
}
const eve = { secret: 'uid-eve', hash: 'eve' }
const bob = { secret: 'uid-bob', hash: 'bob' }
const pulled = (proof?: typeof eve, state = none) => withPulled(state, image(), proof, new Set(['sha256:1']))

describe('an image that is here', () => {
  test('and no pod has pulled is everybody’s', () => {
    expect(mayUseImage(none, image(), [])).toBe(true)
  })

  test('is for who has what opened its registry, by the same secret or another of the same content', () => {
    const state = pulled(eve)
    expect(mayUseImage(state, image(), [])).toBe(false)
    expect(mayUseImage(state, image(), [bob])).toBe(false)
    expect(mayUseImage(state, image(), [bob, eve])).toBe(true)
    expect(mayUseImage(state, image(), [{ secret: 'copy', hash: 'eve' }])).toBe(true)
    expect(mayUseImage(state, image(), [{ secret: 'uid-eve', hash: 'new password' }])).toBe(true)
    expect(mayUseImage(pulled(bob, state), image(), [eve])).toBe(true)
  })

  test('and was once pulled without any is everybody’s from then on', () => {
    expect(mayUseImage(pulled(undefined, pulled(eve)), image(), [])).toBe(true)
    expect(mayUseImage(pulled(eve, pulled()), image(), [])).toBe(true)
  })

  test('is not had by its digest or id, nor while its pull goes on', () => {
    for (const name of ['reg.test/app@sha256:1', 'reg.test/app:2', 'docker.io/library/1234:latest'])
      expect(mayUseImage(pulled(eve), image({ name }), [bob])).toBe(false)
    const begun = { images: {}, begun: ['reg.test/app:1'] }
    for (const name of ['reg.test/app:1', 'reg.test/app@sha256:1', 'docker.io/library/1234:latest'])
      expect(
        mayUseImage(
          begun,
          image({ name, knownNames: [name, 'reg.test/app:1'].slice(name.includes('1234') ? 1 : 0) }),
          [],
        ),
      ).toBe(false)
    expect(mayUseImage(begun, image({ name: 'other.test/x:1', knownNames: ['other.test/x:1'] }), [])).toBe(true)
  })

  test('under a name by which it was imported stays everybody’s', () => {
    const name = 'skein.local/app:1'
    expect(mayUseImage(pulled(eve), image({ name, knownNames: ['reg.test/app:1', name] }), [])).toBe(true)
  })
})

test('of images that are gone nothing is kept', () => {
  const state = withPulled(pulled(eve), image({ id: 'sha256:2' }), bob, new Set(['sha256:2']))
  expect(Object.keys(state.images)).toEqual(['sha256:2'])
})

test.each([
  ['reg.test:5000/a/b:1', 'reg.test:5000/a/b'],
  ['reg.test:5000/a@sha256:12', 'reg.test:5000/a'],
  ['docker.io/library/x:1@sha256:12', 'docker.io/library/x'],
  ['localhost:5000/x', 'localhost:5000/x'],
])('the repository of %s', (name, repository) => expect(repositoryOf(name)).toBe(repository))
