namespace StreamCoord.Schemas.Formats;

/// <summary>Keeps the sample of a recursive or huge schema small. Not thread-safe.</summary>
internal sealed class SampleBudget
{
    private const int OptionalValuesMax = 300;
    private const int ValuesMax = 5_000;
    private const int DepthMax = 48;

    private readonly Stack<object> _path = new();
    private int _values;

    /// <summary>Whether to include an optional value of a type.</summary>
    public bool Allows(object type) => _values < OptionalValuesMax && _path.Count < DepthMax / 4 && !_path.Contains(type);

    /// <exception cref="SchemaException">Even the required values are too many.</exception>
    public T Visit<T>(object type, Func<T> create)
    {
        if (++_values > ValuesMax || _path.Count == DepthMax)
        {
            throw new SchemaException("The schema requires too many values for a sample.");
        }

        _path.Push(type);
        T value = create();
        _path.Pop();
        return value;
    }
}
