-- Request headers that pods trust, and sticky cookies.

-- CGI and its successors read Remote_User as Remote-User. PHP does so for Remote.User too, and others for any punctuation.
local function folded(name) return (name:gsub('%W', '-')) end

-- `names` is a list with commas, in lower case. Returns them as a set.
local function remove_other_spellings(txn, names)
  local exact, protected = {}, {}
  for name in names:gmatch('[^,]+') do exact[name], protected[folded(name)] = true, true end
  for name in pairs(txn.http:req_get_headers()) do
    if protected[folded(name)] and not exact[name] then txn.http:req_del_header(name) end
  end
  return exact
end

core.register_action('remove-other-spellings', { 'http-req' }, function(txn, names)
  remove_other_spellings(txn, names)
  txn:set_var('txn.cleaned', true)
end, 1)

-- Replaces the client's headers with those that the action `authenticate` has received.
core.register_action('copy-identity', { 'http-req' }, function(txn, names)
  local verified = txn:get_var('txn.auth') ~= 0 and txn:get_priv() or {}
  for name in pairs(remove_other_spellings(txn, names)) do
    txn.http:req_del_header(name)
    local value = table.concat(verified[name] or {}, ', ')
    if value ~= '' then txn.http:req_add_header(name, value) end
  end
  txn:set_var('txn.copied', true)
end, 1)

local max_earlier_pods = 15
local pod_id = ('%x'):rep(24)

-- Turns each list of pods into separate cookies, of which HAProxy uses the first that names one of the backend's pods.
-- Sets txn.pods to the first list, which belongs to the cookie with the longest path.
core.register_action('split-sticky-cookie', { 'http-req' }, function(txn, name)
  local lines, first, has_list = txn.http:req_get_headers().cookie, nil, false
  local text = table.concat(lines, '; ', 0):gsub('[^; ]+', function(cookie)
    if cookie:sub(1, #name + 1) ~= name .. '=' then return end
    local pods = {}
    for pod in cookie:sub(#name + 2):gmatch(pod_id) do pods[#pods + 1] = pod end
    if #pods == 0 then return end
    first = first or table.concat(pods, '.', 1, math.min(#pods, max_earlier_pods))
    has_list = has_list or #pods > 1
    return name .. '=' .. table.concat(pods, '; ' .. name .. '=', 1, math.min(#pods, max_earlier_pods + 1))
  end)
  if has_list then txn.http:req_set_header('cookie', text) end
  if first then txn:set_var('txn.pods', first) end
end, 1)
