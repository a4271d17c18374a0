/** The frame around every view. */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { SessionInfo } from '../model/protocol.ts'
import { useAllowed } from './cluster/access.ts'
import { useCollection } from './cluster/collection.ts'
import { discover, namespaces, servedKinds } from './cluster/kinds.ts'
import { requestNode, sessionSecret } from './cluster/request.ts'
import { disconnection } from './cluster/streams.ts'
import type { Page } from './extension/feature-view.ts'
import { Navigation } from './navigation.tsx'
import { ObjectView } from './object/object.tsx'
import { remembered, useLive, useResponse } from './state/live.ts'
import { chosenNamespace, linkTo } from './state/route.ts'
import { texts } from './text/texts.ts'
import { Features } from './view/features.tsx'
import { EventList, KindList } from './view/kinds.tsx'
import { pages, useShownRoute } from './view/pages.ts'
import { Palette } from './view/palette.tsx'
import { OpenDialog } from './widget/action.tsx'
import { Choice } from './widget/controls.tsx'
import { notice } from './widget/dialog.tsx'
import { Icon } from './widget/icon.tsx'
import { Contained, Empty, Failure, Heading, lazyComponent } from './widget/layout.tsx'

const Create = lazyComponent<object>(async () => (await import('./editor/edit.tsx')).Create)

/** Empty: as the system has it. */
const theme = remembered('theme')
const showTheme = () => document.documentElement.setAttribute('data-theme', theme.value)
theme.follow(showTheme)
showTheme()

function switchTheme(): void {
  const other = matchMedia('(prefers-color-scheme: dark)').matches ? 'light' : 'dark'
  theme.set(theme.value === other ? '' : other)
}

const signOut = () => requestNode('/session', { method: 'DELETE' }).finally(() => sessionSecret.set(''))

function PermittedPage({ title, needs, Component }: Page) {
  const namespace = useLive(chosenNamespace)
  const access = needs?.(namespace)
  const isAllowed = useAllowed(access)
  if (!access || isAllowed) return <Component />
  const resource = [access.resource, access.group].filter(Boolean).join('.')
  return (
    <>
      <Heading title={title} />
      <Empty isLoading={isAllowed === undefined}>
        {texts.shell.notPermitted(access.verb, access.name ? `${resource}/${access.name}` : resource, access.namespace)}
      </Empty>
    </>
  )
}

function View({ parts: [view = '', id = '', namespace = '-', name = '', tab] }: { parts: string[] }) {
  const kinds = useLive(servedKinds)
  const kind = kinds.find((served) => served.id === id)
  const isOfKind = view === 'list' || view === 'object'
  // A kind that is not known may have been defined since.
  const { value, error } = useResponse(async () => (kinds.length === 0 || (isOfKind && !kind) ? discover() : kinds), [])
  if (view === 'create') return <Create />
  if (view === 'features') return <Features />
  if (!isOfKind) return <PermittedPage {...pages.find((page) => page.name === view)!} />
  if (!kind) return error ? <Failure error={error} /> : <Empty isLoading={!value}>{texts.kinds.unknown(id)}</Empty>
  if (view === 'list') return id === 'events' ? <EventList /> : <KindList kind={kind} />
  return <ObjectView {...{ kind, name, tab }} namespace={kind.isNamespaced ? namespace : undefined} />
}

function NamespaceChoice({ user, namespace }: SessionInfo) {
  const chosen = useLive(chosenNamespace)
  const { rows, error } = useCollection(namespaces, {})
  const isConfined = error?.code === 403
  const set = (name: string) => chosenNamespace.set(name.trim())
  // Who may not list the namespaces hardly may see into all of them.
  useEffect(() => {
    if (isConfined && chosen === '')
      set(namespace ?? (user.startsWith('system:serviceaccount:') ? user.split(':')[2]! : 'default'))
  }, [isConfined])
  const label = texts.common.namespace
  const all = texts.shell.allNamespaces
  if (isConfined) {
    return (
      <input aria-label={label} placeholder={all} defaultValue={chosen} onChange={(e) => set(e.currentTarget.value)} />
    )
  }
  const options = [...new Set([...rows.map(({ object }) => object.metadata.name!), chosen])].filter(Boolean)
  return <Choice {...{ label, set, options, all }} value={chosen} />
}

function Toolbar({ session }: { session: SessionInfo }) {
  const [isJumping, setJumping] = useState(false)
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const isTyping = (event.target as Element).closest('input, select, textarea, [contenteditable]') !== null
      const isJump = event.key === 'k' && (event.ctrlKey || event.metaKey)
      if (event.defaultPrevented || !(isJump || (event.key === '/' && !isTyping))) return
      event.preventDefault()
      const filter = document.querySelector<HTMLElement>('main input[type=search]')
      if (isJump || !filter) setJumping(true)
      else filter.focus()
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [])
  const named = (label: string) => ({ class: 'button plain', title: label, 'aria-label': label })
  return (
    <header class="top">
      <NamespaceChoice {...session} />
      <button type="button" class="button jump" onClick={() => setJumping(true)}>
        <Icon name="search" />
        <span>{texts.palette.title}</span>
        <kbd>{texts.palette.keys}</kbd>
      </button>
      <a {...named(texts.editor.createTitle)} href={linkTo('create')}>
        <Icon name="add" />
      </a>
      <button type="button" {...named(texts.shell.theme)} onClick={switchTheme}>
        <Icon name="theme" />
      </button>
      <button type="button" {...named(texts.shell.signOut)} onClick={signOut}>
        <Icon name="leave" />
      </button>
      {isJumping && <Palette close={() => setJumping(false)} />}
    </header>
  )
}

function Messages() {
  const [lost, told] = [useLive(disconnection), useLive(notice)]
  return (
    <div class="messages" role="status">
      {lost && <p class="note bad">{lost}</p>}
      {told && <p class="note good">{told}</p>}
    </div>
  )
}

export function Shell({ session }: { session: SessionInfo }) {
  const parts = useShownRoute()
  const main = useRef<HTMLElement>(null)
  // The tabs of one object are one view.
  const place = parts.slice(0, 4).join('/')
  // Keyboards and screen readers go on in the new view, as after a page was loaded.
  useLayoutEffect(() => main.current!.focus(), [place])
  return (
    <div class="shell">
      <Navigation {...{ session, parts }} />
      <Toolbar session={session} />
      <main key={place} ref={main} tabIndex={-1}>
        <Contained>{parts.length > 0 ? <View parts={parts} /> : <Empty isLoading />}</Contained>
      </main>
      <OpenDialog />
      <Messages />
    </div>
  )
}
