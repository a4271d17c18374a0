import { expect, test } from 'bun:test'
import type { Place } from '../shared/place.ts'
import type { Need } from './choice.ts'
import { conversionNeed, departureNeed, restoreNeed, startNeed } from './needs.ts'

const of = (kind: Place['kind'], node?: string, more: Partial<Place> = {}): Place => ({
  kind,
  node,
  state: 'present',
  ...more,
})
const places = {
  image: of('image', 'a'),
  folder: of('folder', 'a'),
  farFolder: of('folder', 'b'),
  mirror: of('mirror', 'b'),
  copy: of('copy', 'b', { version: { epoch: 2, sequence: 9 } }),
  old: of('copy', 'b', { version: { epoch: 1, sequence: 1 } }),
  bare: of('copy', 'b'),
  absent: of('copy', 'b', { state: 'absent' }),
  unread: of('mirror', 'b', { state: 'unread' }),
  orphan: of('orphan', 'b'),
  diverged: of('diverged', 'a'),
  trash: of('trash', 'a'),
  backup: of('backup'),
}
const own = { epoch: 2, sequence: 5 }
const full = { ...own, lineage: Object.fromEntries(Array.from({ length: 64 }, (_, writer) => [writer, 5])) }

test.each<[string, Need, string, string]>([
  ['an automatic restore', restoreNeed({ isRequested: false }), 'backup', Object.keys(places).join(' ')],
  ['a requested restore', restoreNeed({ isRequested: true, lostNode: 'b' }), 'backup', 'image folder backup'],
  ['a start', startNeed(2, false, own), 'image', 'copy'],
  ['an unchecked start', startNeed(2, true, own), 'image', 'copy old bare absent unread orphan'],
  ['an unchecked start with a full lineage', startNeed(2, true, full), 'image', 'copy bare absent unread orphan'],
  ['an unchecked start without a version', startNeed(2, true, undefined), 'image', 'absent'],
  ['a conversion', conversionNeed('a'), 'folder', 'image orphan'],
  ['a departure', departureNeed('a'), 'mirror copy old bare absent unread', 'image folder diverged trash'],
])(
  'the places that %s accepts, and those that it must not lose',
  (title, { accepts, leaves, isVerified = false }, accepted, left) => {
    const names = (holds: Need['accepts']) =>
      Object.entries(places)
        .flatMap(([name, place]) => (holds(place) ? name : []))
        .join(' ')
    expect([names(accepts), names(leaves!), isVerified]).toEqual([accepted, left, title === 'a departure'])
  },
)
