import {
  ActionDialog,
  Button,
  callAdmin,
  closeDialog,
  Dialog,
  Download,
  Notes,
  SelectField,
  useFields,
} from '../../dashboard/browser/view-api.ts'

interface NewToken {
  token: string
  warning?: string
}

const hourMs = 3600_000

function JoinSteps({ token, warning, flags = '' }: NewToken & { flags?: string }) {
  return (
    <Dialog title="Join the new server" isSticky close={closeDialog}>
      <div class="stack">
        <p>
          1. Save this token on the new server as <code>/root/skein.token</code>. It is a secret, and is shown only
          once.
        </p>
        <pre class="code">{token}</pre>
        <p>
          2. Copy the <code>skein</code> executable to that server, and run these commands as root.
        </p>
        <pre class="code">{`chmod 600 /root/skein.token\n./skein install --join /root/skein.token${flags}`}</pre>
        <Notes lines={warning ? [warning] : []} />
        <div class="row end">
          <Download file="skein.token" text={`${token}\n`}>
            Download the token
          </Download>
          <Button look="primary" act={closeDialog}>
            Done
          </Button>
        </div>
      </div>
    </Dialog>
  )
}

export function AddServer() {
  const [{ role, hours }, field] = useFields({ role: 'peer', hours: '24' })
  const run = async () => {
    const call = role === 'edge' ? 'token-create-edge' : 'token-create'
    return <JoinSteps {...(await callAdmin<NewToken>(call, { ttlMs: Number(hours) * hourMs, uses: 1 }))} />
  }
  return (
    <ActionDialog title="Add a server" verb="Create a join token" run={run}>
      <SelectField
        label="Role"
        {...field('role')}
        options={[
          ['peer', 'Full peer'],
          ['edge', 'Edge node'],
        ]}
      />
      <p class="muted">
        {role === 'edge'
          ? 'An edge node does not vote, and can read only the Secrets of its own pods.'
          : "A full peer can vote, and gets the cluster's keys and all Secrets."}
      </p>
      <SelectField
        label="The token expires after"
        {...field('hours')}
        options={[
          ['1', '1 hour'],
          ['24', '24 hours'],
          ['168', '7 days'],
        ]}
      />
    </ActionDialog>
  )
}

export function ReplaceServer({ name, isEdge }: { name: string; isEdge: boolean }) {
  const run = async () => {
    const token = await callAdmin<NewToken>(isEdge ? 'token-create-edge' : 'token-create', {
      ttlMs: 24 * hourMs,
      uses: 1,
    })
    return <JoinSteps {...token} flags={` --replace --node-name ${name}`} />
  }
  return (
    <ActionDialog title={`Replace ${name}`} verb="Create a join token" run={run}>
      <p>A new server takes the name of {name}. Nothing changes until it joins. The token expires after 24 hours.</p>
      <Notes
        lines={[
          `Make sure that ${name} will not return. Fail its replicated volumes over first, and restore its local-path volumes from a backup.`,
        ]}
      />
    </ActionDialog>
  )
}

export function RevokeToken({ id }: { id: string }) {
  const run = () => callAdmin('token-revoke', { id }).then(() => `The token ${id} was revoked.`)
  return (
    <ActionDialog title={`Revoke the token ${id}`} verb="Revoke" look="danger" run={run}>
      <p>No more servers can join with this token. Servers that have already joined stay in the cluster.</p>
    </ActionDialog>
  )
}
