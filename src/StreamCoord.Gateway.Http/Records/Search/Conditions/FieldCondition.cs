using StreamCoord.Schemas.Formats;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>A key or value as JSON, with its schema and message if it has them. Empty if it is not JSON.</summary>
internal readonly record struct SearchedJson(ReadOnlyMemory<byte> Text, ParsedSchema? Schema = null, string? Message = null);

/// <summary>One comparison of a search. Spells it for each schema, and notices a path that leads nowhere. Not thread-safe.</summary>
internal sealed class FieldCondition(string path, FieldQuery query, string @operator)
{
    private const int SpellingsMax = 64;

    private readonly JsonComparison _asTyped = new(query, @operator);
    private readonly List<(ParsedSchema Schema, string? Message, JsonComparison Comparison)> _spellings = [];
    private bool _wasTested;
    private bool _isDeclared;
    private bool _hasFoundPath;
    private bool _hasFoundType;

    /// <summary>The top-level member that the path begins with, if it does.</summary>
    public string? Member => query.Steps is [var first, ..] ? first.Name : null;

    public string? Warning =>
        _hasFoundPath && !_hasFoundType ? $"The values at {path} have another type than the condition. Quote text, but not numbers."
        : !_wasTested || _isDeclared || _hasFoundPath ? null
        : _spellings is [var first, ..]
            ? $"The schema has no field {path}. Its fields are: {string.Join(", ", first.Schema.ListMembers(first.Message).Take(20))}."
        : $"No record that was searched has the field {path}.";

    /// <summary>Tests the value, and a key with a schema. Returns null if the value is not JSON.</summary>
    public bool? Matches(SearchedPart key, SearchedPart value) =>
        (value.IsNull ? false : Matches(value.Json)) | (key.HasSchema ? Matches(key.Json) : false);

    private bool? Matches(in SearchedJson document)
    {
        JsonComparison comparison = document.Schema is { } schema ? SpellingFor(schema, document.Message) : _asTyped;
        bool? isMatch = document.Text.IsEmpty ? null : comparison.Matches(document.Text.Span);
        _wasTested |= isMatch is not null;
        _hasFoundPath |= comparison.HasFoundPath;
        _hasFoundType |= comparison.HasFoundType;
        return isMatch;
    }

    private JsonComparison SpellingFor(ParsedSchema schema, string? message)
    {
        foreach (var known in _spellings)
        {
            if (known.Schema == schema && known.Message == message)
            {
                return known.Comparison;
            }
        }
        if (_spellings.Count == SpellingsMax)
        {
            _spellings.Clear();
        }
        FieldQuery? resolved = schema.Resolve(query, message);
        _isDeclared |= resolved is not null;
        _spellings.Add((schema, message, resolved is null ? _asTyped : new JsonComparison(resolved, @operator)));
        return _spellings[^1].Comparison;
    }
}
