import { useMemo, useState } from 'preact/hooks'
import { siteOf } from '../../../../../../api/object/site.ts'
import { useCollection } from '../cluster/collection.ts'
import { nodes, pods, servedKinds, services, stacks, workloadKinds } from '../cluster/kinds.ts'
import { useLive } from '../state/live.ts'
import { chosenNamespace, linkTo, linkToObject } from '../state/route.ts'
import { matcher } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Dialog } from '../widget/dialog.tsx'
import { Empty } from '../widget/layout.tsx'
import { namesOf } from './kinds.tsx'
import { usePermittedPages } from './pages.ts'

const searchedKinds = [stacks, ...workloadKinds, nodes, services, pods]
const maxShown = 9

function useDestinations() {
  const namespace = useLive(chosenNamespace)
  const kinds = useLive(servedKinds)
  const pages = usePermittedPages()
  const hasStacks = kinds.some(({ id }) => id === stacks.id)
  // A stack can contain a whole chart, and a table has only its name.
  const lists = searchedKinds.map((kind) =>
    useCollection(
      kind,
      kind === stacks && !hasStacks ? undefined : { namespace, asTable: kind === pods || kind === stacks },
    ),
  )
  return useMemo(() => {
    const objects = searchedKinds.flatMap(({ id, kind }, index) =>
      lists[index]!.rows.map(({ object: { metadata } }) => {
        const detail = [kind, metadata.namespace].filter(Boolean).join(' · ')
        return { title: metadata.name!, detail, words: `${metadata.name} ${detail}`, link: linkToObject(id, metadata) }
      }),
    )
    const sites = new Set(lists[searchedKinds.indexOf(nodes)]!.rows.flatMap(({ object }) => siteOf(object) ?? []))
    return [
      ...pages.map(({ name, title }) => ({ title, detail: '', words: title, link: linkTo(name) })),
      ...[...sites].map((title) => ({ title, detail: texts.mesh.site, words: title, link: linkTo('sites', title) })),
      ...kinds.map((kind) => ({
        title: kind.kind,
        detail: kind.id,
        words: namesOf(kind),
        link: linkTo('list', kind.id),
      })),
      ...objects,
    ]
  }, [kinds, pages.length, ...lists])
}

/** To any view, site, kind, stack, workload, service, node or pod by a few letters of its name. */
export function Palette({ close }: { close(): void }) {
  const [{ typed, chosen }, setState] = useState({ typed: '', chosen: 0 })
  const fits = matcher(typed)
  const fitting = useDestinations().filter(({ words }) => fits(words))
  const exact = fitting.filter(({ words }) => ` ${words} `.toLowerCase().includes(` ${typed.toLowerCase()} `))
  const found = [...new Set([...exact, ...fitting])].slice(0, maxShown)
  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: found.length - 1, Enter: 0 }[event.key]
    if (step === undefined || found.length === 0) return
    event.preventDefault()
    if (event.key === 'Enter') document.getElementById(`destination-${chosen}`)?.click()
    else setState({ typed, chosen: (chosen + step) % found.length })
  }
  return (
    <Dialog title={texts.palette.title} close={close}>
      <div class="palette stack">
        <input
          role="combobox"
          aria-label={texts.palette.hint}
          aria-expanded={found.length > 0}
          aria-controls="destinations"
          aria-activedescendant={found[chosen] && `destination-${chosen}`}
          placeholder={texts.palette.hint}
          onInput={(event) => setState({ typed: event.currentTarget.value, chosen: 0 })}
          onKeyDown={onKeyDown}
        />
        <div id="destinations" role="listbox" aria-label={texts.palette.title}>
          {found.map(({ title, detail, link }, index) => (
            <a
              key={link}
              id={`destination-${index}`}
              role="option"
              aria-selected={index === chosen}
              href={link}
              onClick={close}
            >
              {title} <small>{detail}</small>
            </a>
          ))}
        </div>
        {found.length === 0 && <Empty>{texts.common.noMatch}</Empty>}
      </div>
    </Dialog>
  )
}
