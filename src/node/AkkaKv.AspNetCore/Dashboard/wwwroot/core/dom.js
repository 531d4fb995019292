// Views describe elements with h(), and patch() changes only what differs, so focus and selection survive an update.
// A string always becomes a text node: no data is parsed as HTML.
const svgTags = new Set(['svg', 'path', 'circle', 'text']);
const properties = new Set(['value', 'checked']);
const rendered = new WeakMap();

class Description {
  constructor(tag, attributes, children) {
    Object.assign(this, { tag, attributes, children });
  }
}

/** h('p.muted', { id: 'a' }, 'text'). The attributes are optional; `key` identifies an element in a list. */
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split('.');
  const attributes = children[0]?.constructor === Object ? { ...children.shift() } : {};
  if (classes.length > 0) attributes.class = classes.join(' ');
  return new Description(tag, attributes, children);
}

export function patch(parent, children) {
  const before = rendered.get(parent) ?? new Map();
  const after = new Map();
  for (const [key, child] of flatten(children, '')) after.set(key, update(before.get(key), child));
  rendered.set(parent, after);

  const nodes = new Set([...after.values()].map(entry => entry.node));
  for (const node of [...parent.childNodes]) if (!nodes.has(node)) node.remove();
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
}

// An absent child keeps its position, so that its siblings keep their elements when it appears.
function* flatten(children, path) {
  for (const [index, child] of children.entries()) {
    if (Array.isArray(child)) yield* flatten(child, `${path}${index}/`);
    else if (child instanceof Description) yield [`${path}${child.attributes.key ?? index}:${child.tag}`, child];
    else if (child || child === 0) yield [`${path}${index}`, String(child)];
  }
}

function update(old, child) {
  if (typeof child === 'string') {
    const node = old?.node ?? new Text();
    if (node.data !== child) node.data = child;
    return { node };
  }

  const { tag, attributes, children } = child;
  const node = old?.node ?? (svgTags.has(tag) ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag));
  patch(node, children);
  for (const name of Object.keys({ ...old?.attributes, ...attributes })) {
    const value = attributes[name];
    if (name.startsWith('on') || properties.has(name)) {
      if (!old || node[name] !== value) node[name] = value ?? null;
    } else if (name !== 'key' && value !== old?.attributes[name]) {
      if (value === undefined || value === false) node.removeAttribute(name);
      else node.setAttribute(name, value);
    }
  }
  return { node, attributes };
}
