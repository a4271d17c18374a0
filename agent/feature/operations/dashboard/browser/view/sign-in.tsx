import { useState } from 'preact/hooks'
import { provenText, type SignIn } from '../../model/protocol.ts'
import { leaveForProvider, providerNames } from '../cluster/provider-sign-in.ts'
import { requestNode, sessionSecret } from '../cluster/request.ts'
import { useAttempt, useResponse } from '../state/live.ts'
import { texts } from '../text/texts.ts'
import { Button, Form } from '../widget/controls.tsx'
import { Icon } from '../widget/icon.tsx'
import { Card, Failure } from '../widget/layout.tsx'

const words = texts.signIn
const maxKubeconfigBytes = 4 * 1024 * 1024

export async function signIn(body: SignIn): Promise<void> {
  sessionSecret.set((await requestNode<{ secret: string }>('/session', { body })).secret)
}

async function signInByKubeconfig(file: File): Promise<void> {
  if (file.size > maxKubeconfigBytes) throw new Error(words.noKubeconfig)
  const { credentialsIn, signWith } = await import('../../model/kubeconfig.ts')
  const credentials = credentialsIn(new Uint8Array(await file.arrayBuffer()))
  if (typeof credentials === 'string') throw new Error(words[credentials])
  if ('token' in credentials) return signIn(credentials)
  const { challenge } = await requestNode<{ challenge: string }>('/session/challenge', { method: 'POST' })
  const signature = await signWith(credentials.keyPem, provenText(location.origin, challenge)).catch(() => undefined)
  if (!signature) throw new Error(words.unusableKey)
  await signIn({ certificate: credentials.certificate, challenge, signature })
}

export function SignInView({ failure }: { failure?: Error }) {
  const { isBusy, error, attempt } = useAttempt()
  const [token, setToken] = useState('')
  const { value: providers = [] } = useResponse(providerNames, [])
  const choose = (input: HTMLInputElement) => {
    const file = input.files?.[0]
    if (file) attempt(() => signInByKubeconfig(file))
    // Lets the user choose the same file again after correcting it.
    input.value = ''
  }
  return (
    <main class="sign-in">
      <h1 class="brand">
        <Icon name="skein" />
        {words.title}
      </h1>
      <Failure error={error ?? failure} />
      {providers.length > 0 && (
        <Card title={words.byProvider}>
          <div class="row">
            {providers.map((name) => (
              <Button key={name} look="primary" isBusy={isBusy} act={() => attempt(() => leaveForProvider(name))}>
                {words.continueWith(name)}
              </Button>
            ))}
          </div>
        </Card>
      )}
      <Card title={words.byLink}>
        <div class="stack">
          <p>{words.linkAdvice}</p>
          <pre class="code">sudo skein dashboard</pre>
        </div>
      </Card>
      <Card title={words.byKubeconfig}>
        <label class="stack">
          {words.kubeconfigAdvice}
          <input type="file" onChange={(event) => choose(event.currentTarget)} />
        </label>
      </Card>
      <Card title={words.byToken}>
        {/* A terminal breaks a token into lines. */}
        <Form class="row" submit={() => attempt(() => signIn({ token: token.replace(/\s/g, '') }))}>
          <input type="password" required aria-label={words.token} onInput={(e) => setToken(e.currentTarget.value)} />
          <Button look="primary" isBusy={isBusy}>
            {words.submit}
          </Button>
        </Form>
      </Card>
    </main>
  )
}
