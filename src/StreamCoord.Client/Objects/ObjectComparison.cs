using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace StreamCoord.Client.Objects;

/// <summary>
/// Compares an object with its deserialized copy, field by field. Their JSON would not show what was never written, and
/// <see cref="object.Equals(object?)"/> may compare only an id. Single use.
/// </summary>
internal sealed class ObjectComparison(JsonSerializerOptions options, bool isState = false)
{
    private const int UntrackedDepthMax = 4;
    private static readonly ConcurrentDictionary<Type, object?> DefaultComparers = new();

    // The copies that were reached. Private fields can form a cycle, but most objects are too flat to need this.
    private HashSet<object>? _visited;

    private readonly StateRules? _state = isState ? new() : null;

    private string Changed =>
        " would have another value. Make it a public property, or mark it with [JsonInclude]."
        + (isState ? "" : " If it need not be kept, use [JsonIgnore].");

    /// <summary>Returns the path to the first difference, followed by advice. Null if there is none.</summary>
    public string? Compare(object? written, object? read, int depth = 0)
    {
        if (written is null || read is null || ReferenceEquals(written, read))
        {
            return ReferenceEquals(written, read) ? null : Changed;
        }
        if (written is JsonNode node && read is JsonNode readNode)
        {
            return JsonNode.DeepEquals(node, readNode) ? null : Changed;
        }
        (Type type, Type readType) = (written.GetType(), read.GetType());
        var shape = ObjectShape.Of(type);
        if (type != readType && !IsInterchangeable(written, read, shape))
        {
            return $" is a {type.Name}, and would be read as a {readType.Name}. Declare it with its own type, or name that in a "
                + "[JsonDerivedType] with a discriminator on its base type.";
        }
        if (shape.IsScalar)
        {
            return written.Equals(read) ? null : Changed;
        }
        if (shape.IsConverted && type == readType)
        {
            return JsonOf(written).SequenceEqual(JsonOf(read)) ? null : Changed;
        }
        if (depth > UntrackedDepthMax && !(_visited ??= new(ReferenceEqualityComparer.Instance)).Add(read))
        {
            return null;
        }
        if (_state?.Check(written, shape) is { } problem)
        {
            return problem;
        }
        RuntimeHelpers.EnsureSufficientExecutionStack();
        foreach (FieldInfo field in isState ? shape.StateFields : shape.Fields)
        {
            if (Compare(field.GetValue(written), field.GetValue(read), depth + 1) is { } difference)
            {
                return $".{ObjectShape.NameOf(field)}{difference}";
            }
        }
        return written is IEnumerable items ? CompareCollections(items, (IEnumerable)read, depth + 1) : null;
    }

    // A member that is declared as an interface comes back as a list, a set or a dictionary.
    private static bool IsInterchangeable(object written, object read, ObjectShape shape) =>
        written is IEnumerable && read is IEnumerable && shape.Fields.Length == 0;

    // Returns null for a comparer that behaves like the default.
    private static object? ComparerOf(IEnumerable items) =>
        ObjectShape.Of(items.GetType()).Comparer is { } property
        && property.GetValue(items) is { } comparer
        && !(comparer == StringComparer.Ordinal && property.PropertyType == typeof(IEqualityComparer<string>))
        && !comparer.Equals(DefaultComparers.GetOrAdd(property.PropertyType, FindDefault))
            ? comparer
            : null;

    private static object? FindDefault(Type comparer) =>
        comparer.GenericTypeArguments is [var item]
            ? (comparer.GetGenericTypeDefinition() == typeof(IComparer<>) ? typeof(Comparer<>) : typeof(EqualityComparer<>))
                .MakeGenericType(item)
                .GetProperty(nameof(Comparer<>.Default))!
                .GetValue(null)
            : null;

    private ReadOnlySpan<byte> JsonOf(object value) => value as byte[] ?? JsonSerializer.SerializeToUtf8Bytes(value, options);

    private string? CompareCollections(IEnumerable written, IEnumerable read, int depth)
    {
        if (ObjectShape.Of(read.GetType()).Comparer is not null && ComparerOf(written)?.GetType() != ComparerOf(read)?.GetType())
        {
            return " would lose its comparer. Use the default one, or create the collection in a get-only property's initializer.";
        }
        return written is IDictionary entries && read is IDictionary readEntries
            ? CompareEntries(entries, readEntries, depth)
            : CompareItems([.. written], [.. read], depth);
    }

    private string? CompareEntries(IDictionary written, IDictionary read, int depth)
    {
        foreach (DictionaryEntry entry in written)
        {
            if ((read.Contains(entry.Key) ? Compare(entry.Value, read[entry.Key], depth) : Changed) is { } difference)
            {
                return $"[{entry.Key}]{difference}";
            }
        }
        return written.Count == read.Count ? null : Changed;
    }

    private string? CompareItems(List<object?> written, List<object?> read, int depth)
    {
        for (int i = 0; i < Math.Min(written.Count, read.Count); i++)
        {
            if (Compare(written[i], read[i], depth) is { } difference)
            {
                return $"[{i}]{difference}";
            }
        }
        return written.Count == read.Count ? null : Changed;
    }
}
