import { render } from 'preact'
import type { SessionInfo } from '../model/protocol.ts'
import { returnFromProvider } from './cluster/provider-sign-in.ts'
import { forgetIfOver, requestNode, sessionSecret } from './cluster/request.ts'
import { connect } from './cluster/streams.ts'
import { Shell } from './shell.tsx'
import { chosenNamespace, route } from './state/route.ts'
import { texts } from './text/texts.ts'
import { SignInView, signIn } from './view/sign-in.tsx'

async function firstView() {
  const [view, link] = route.value
  try {
    if (view === 'link' && link) {
      history.replaceState(null, '', '#/')
      route.set([])
      await signIn({ link }).catch((error) => {
        // A user who opens the link a second time is still signed in.
        if (!sessionSecret.value) throw error
      })
    }
    await returnFromProvider()
    if (!sessionSecret.value) return <SignInView />
    const session = await requestNode<SessionInfo>('/session')
    connect()
    return <Shell session={session} />
  } catch (error) {
    forgetIfOver(error)
    return <SignInView failure={error as Error} />
  }
}

document.documentElement.lang = texts.language
void firstView().then((view) => {
  render(view, document.body)
  // Reloads, so that no data of one session is left for the next.
  sessionSecret.follow(() => {
    chosenNamespace.set('')
    location.reload()
  })
  route.follow(() => route.value[0] === 'link' && location.reload())
})
