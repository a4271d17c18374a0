import { ActionButton, type FeatureView } from '../../dashboard/browser/view-api.ts'
import { AddServer, ReplaceServer } from './join.tsx'
import { RemoveServer } from './remove.tsx'
import { JoinTokens } from './tokens.tsx'

export const view: FeatureView = {
  servers: {
    Action: () => (
      <ActionButton call="token-create" look="primary" dialog={<AddServer />}>
        Add a server
      </ActionButton>
    ),
    RowAction: ({ name }) => (
      <ActionButton call="node-drain-remove" dialog={<RemoveServer name={name} />}>
        Remove
      </ActionButton>
    ),
    RepairAction: (server) => (
      <ActionButton call={server.isEdge ? 'token-create-edge' : 'token-create'} dialog={<ReplaceServer {...server} />}>
        Replace
      </ActionButton>
    ),
    Below: JoinTokens,
  },
}
