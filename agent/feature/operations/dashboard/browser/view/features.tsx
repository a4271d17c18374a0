import { linkTo } from '../state/route.ts'
import { texts } from '../text/texts.ts'
import { PathIcon } from '../widget/icon.tsx'
import { Heading } from '../widget/layout.tsx'
import { usePermittedPages } from './pages.ts'

/** The pages that are in the navigation only while their feature is in use. */
export function Features() {
  const pages = usePermittedPages().filter(({ optional }) => optional)
  return (
    <>
      <Heading title={texts.views.features} />
      <p class="muted">{texts.shell.optionalPages}</p>
      <div class="gallery">
        {pages
          .toSorted((a, b) => a.title.localeCompare(b.title))
          .map(({ name, title, icon, optional }) => (
            <a key={name} class="card tile" href={linkTo(name)}>
              <header>
                <h2>{title}</h2>
                <PathIcon path={icon} />
              </header>
              <span class="muted">{optional!.purpose}</span>
            </a>
          ))}
      </div>
    </>
  )
}
