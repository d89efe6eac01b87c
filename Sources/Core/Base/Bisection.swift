// Binary search, which the standard library lacks.

extension Array {
  /// The elements from the first one that meets a condition. All later ones must meet it, too.
  package func suffix(bisecting isReached: (Element) -> Bool) -> ArraySlice<Element> {
    var (low, high): (Int, Int) = (0, count)
    while low < high {
      let middle: Int = (low + high) / 2
      if isReached(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return self[low...]
  }
}
