namespace StreamCoord.Tables.Decoding;

/// <summary>
/// Decides which types of one schema become nested columns. The others are stored as JSON: recursive ones, and those beyond a limit,
/// because shared types let a small schema describe millions of columns. Single use.
/// </summary>
internal sealed class ShapeBudget(TableLayout layout)
{
    private const int DepthMax = 16;
    private const int FieldsMax = 1_000;

    private readonly HashSet<object> _open = new(ReferenceEqualityComparer.Instance);
    private int _fields;

    /// <summary>Whether the types are those of <see cref="TableLayout.Second"/>.</summary>
    public bool HasNewTypes => layout != TableLayout.First;

    /// <summary>Returns null if the type must be stored as JSON.</summary>
    public T[]? TryExpand<T>(object type, int fields, Func<IEnumerable<T>> expand)
    {
        if (fields == 0 || _open.Count == DepthMax || _fields + fields > FieldsMax || !_open.Add(type))
        {
            return null;
        }
        _fields += fields;
        T[] expanded = [.. expand()];
        _open.Remove(type);
        return expanded;
    }
}
