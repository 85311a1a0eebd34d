// Draws members on an ellipse and the links between them, in an SVG with the viewBox "-200 -150 400 300".

import {svg} from './dom.js';

export const RADIUS = 27;

/** Returns the position of each id. */
export function place(ids) {
  const count = ids.length;
  const reach = count === 1 ? 0 : 1;
  return new Map(ids.map((id, index) => {
    const angle = -Math.PI / 2 + index * 2 * Math.PI / count + (count === 2 ? Math.PI / 2 : 0);
    return [id, {x: reach * 138 * Math.cos(angle), y: reach * 96 * Math.sin(angle) + (count === 3 ? 20 : 0), scale: Math.min(1, 8 / count)}];
  }));
}

export const pairs = members => members.flatMap((one, index) => members.slice(index + 1).map(other => [one, other]));

export const edge = (a, b, classes) => svg('line', {class: `edge ${classes}`, x1: a.x, y1: a.y, x2: b.x, y2: b.y});

/** Shortens a name from the front, because generated names differ at their end. */
export function node({x, y, scale}, classes, name, label) {
  return svg('g', {class: `node ${classes}`, transform: `translate(${x} ${y}) scale(${scale})`},
    svg('circle', {class: 'halo', r: RADIUS}),
    svg('circle', {class: 'body', r: RADIUS}),
    svg('text', {class: 'load', y: 4}, label),
    svg('text', {y: y < -20 ? -RADIUS - 9 : RADIUS + 18}, name.length > 14 ? `…${name.slice(-13)}` : name));
}
