using System.Runtime.InteropServices;
using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>Validates one value that has no duplicate keys, up to the first failure.</summary>
internal sealed class ValueValidator(WorkBudget budget)
{
    private readonly List<SchemaNode> _scopes = [];
    private readonly Stack<string> _failurePath = new();
    private (string Reason, object? Detail) _failure = ("", null);

    public void Validate(SchemaNode schema, JsonElement value)
    {
        if (!Check(schema, value))
        {
            string reason = $"{_failure.Reason} {JsonText.Shorten($"{_failure.Detail}")}".TrimEnd();
            throw new SchemaException($"The value at #{string.Concat(_failurePath.Select(JsonText.Step))} {reason}.");
        }
    }

    // Adds the positions of the properties or items that a matching schema evaluated, if an unevaluated* keyword needs them.
    private bool Check(SchemaNode schema, JsonElement value, HashSet<int>? evaluated = null)
    {
        budget.Enter();
        _scopes.Add(schema);
        HashSet<int>? seen = evaluated is not null || (schema.UnevaluatedItems ?? schema.UnevaluatedProperties) is not null ? [] : null;
        bool isValid =
            CheckTypeAndEnum(schema, value)
            && CheckCombinations(schema, value, seen)
            && value.ValueKind switch
            {
                JsonValueKind.Object => CheckRequired(schema, value, seen) && CheckProperties(schema, value, seen),
                JsonValueKind.Array => CheckItems(schema, value, seen),
                JsonValueKind.String => CheckString(schema, value),
                JsonValueKind.Number => CheckNumber(schema, ExactNumber.Of(value)),
                _ => true,
            };
        if (isValid)
        {
            evaluated?.UnionWith(seen!);
        }

        _scopes.RemoveAt(_scopes.Count - 1);
        budget.Leave();
        return isValid;
    }

    private bool CheckTypeAndEnum(SchemaNode schema, JsonElement value)
    {
        var type = value.ValueKind switch
        {
            JsonValueKind.Object => JsonTypes.Object,
            JsonValueKind.Array => JsonTypes.Array,
            JsonValueKind.String => JsonTypes.String,
            JsonValueKind.Number => ExactNumber.Of(Charge(value)).IsInteger ? JsonTypes.Integer : JsonTypes.Fraction,
            JsonValueKind.Null => JsonTypes.Null,
            _ => JsonTypes.Boolean,
        };
        if (!schema.Types.HasFlag(type))
        {
            return schema.Types == JsonTypes.None ? Fail("is not allowed by the schema") : Fail("must have the type", schema.Types);
        }

        return schema.Values is null
            || schema.Values.Contains(JsonText.Key(Charge(value)))
            || Fail("must be a value of the schema's enum or const");
    }

    private bool CheckCombinations(SchemaNode schema, JsonElement value, HashSet<int>? seen)
    {
        return schema.References.All(link => Matches(FindAnchor(link.Anchor) ?? link.Target))
            && schema.AllOf.All(Matches)
            && (
                schema.AnyOf.Length == 0
                || CountMatches(schema.AnyOf, seen is null ? 1 : int.MaxValue) > 0
                || Fail("must match a branch of anyOf")
            )
            && (schema.OneOf.Length == 0 || CountMatches(schema.OneOf, 2) == 1 || Fail("must match exactly one branch of oneOf"))
            && (schema.Not is null || !Check(schema.Not, value) || Fail("must not match the schema under 'not'"))
            && (schema.If is null || Matches((Matches(schema.If) ? schema.Then : schema.Else) ?? SchemaNode.True));

        bool Matches(SchemaNode branch) => Check(branch, value, seen);

        int CountMatches(SchemaNode[] branches, int enough) => branches.Where(Matches).Take(enough).Count();
    }

    private SchemaNode? FindAnchor(string? name)
    {
        for (int i = 0; name is not null && i < _scopes.Count; i++)
        {
            budget.Spend(1 + name.Length);
            if (_scopes[i].DynamicAnchors?.GetValueOrDefault(name) is { } target)
            {
                return target;
            }
        }

        return null;
    }

    private bool CheckNumber(SchemaNode schema, ExactNumber number) =>
        CheckBounds(schema, JsonTypes.Number, number)
        && (schema.MultipleOf is not { } divisor || number.IsMultipleOf(divisor, budget) || Fail("must be a multiple of", divisor));

    private bool CheckString(SchemaNode schema, JsonElement value)
    {
        if (schema.Bounds.Length == 0 && schema.Pattern is null)
        {
            return true;
        }

        string text = Charge(value).GetString()!;
        return CheckBounds(schema, JsonTypes.String, ExactNumber.Of(text.Length - text.Count(char.IsLowSurrogate)))
            && (schema.Pattern is null || schema.Pattern.IsMatch(text, budget) || Fail("must match the pattern", schema.Pattern.Text));
    }

    private bool CheckRequired(SchemaNode schema, JsonElement value, HashSet<int>? seen)
    {
        if (schema.Required.Length + schema.Dependencies.Length == 0)
        {
            return true;
        }

        var names = value.EnumerateObject().Select(member => Charge(member.Name)).ToHashSet();
        return schema.Required.All(name => names.Contains(Charge(name)) || Fail("must have the property", name))
            && schema.Dependencies.All(dependency => !names.Contains(Charge(dependency.Name)) || Check(dependency.Schema, value, seen));
    }

    private bool CheckProperties(SchemaNode schema, JsonElement value, HashSet<int>? seen)
    {
        int index = 0;
        foreach (var member in value.EnumerateObject())
        {
            string name = Charge(member.Name);
            if (schema.PropertyNames is not null && !Check(schema.PropertyNames, JsonText.Parse($"\"{JsonEncodedText.Encode(name)}\"", 1)))
            {
                return Fail("has a name that propertyNames does not allow:", name);
            }

            var rules = schema.MatchPatterns(name, budget);
            var additional = schema.AdditionalProperties ?? (seen?.Contains(index) == true ? null : schema.UnevaluatedProperties);
            if ((schema.Properties.GetValueOrDefault(name) ?? (rules.Count == 0 ? additional : null)) is { } declared)
            {
                rules.Add(declared);
            }

            foreach (var rule in rules)
            {
                seen?.Add(index);
                if (!Check(rule, member.Value))
                {
                    _failurePath.Push(name);
                    return false;
                }
            }

            index++;
        }

        return CheckBounds(schema, JsonTypes.Object, ExactNumber.Of(index));
    }

    private bool CheckItems(SchemaNode schema, JsonElement value, HashSet<int>? seen)
    {
        HashSet<string>? keys = schema.UniqueItems ? [] : null;
        int index = 0;
        int matches = 0;
        foreach (var item in value.EnumerateArray())
        {
            budget.Spend(1);
            if (keys?.Add(JsonText.Key(Charge(item))) == false)
            {
                return Fail("must have unique items, but repeats one at index", index);
            }

            bool isMatch = schema.Contains is not null && Check(schema.Contains, item);
            bool isEvaluated = (isMatch && schema.ContainsEvaluates) || seen?.Contains(index) == true;
            var rule = schema.ItemAt(index) ?? (isEvaluated ? null : schema.UnevaluatedItems);
            if (rule is not null && !Check(rule, item))
            {
                _failurePath.Push($"{index}");
                return false;
            }

            if (isEvaluated || rule is not null)
            {
                seen?.Add(index);
            }

            matches += isMatch ? 1 : 0;
            index++;
        }

        return CheckBounds(schema, JsonTypes.Array, ExactNumber.Of(index), matches);
    }

    private bool CheckBounds(SchemaNode schema, JsonTypes type, ExactNumber size, int matches = 0) =>
        schema.Bounds.All(bound =>
            bound.Type != type
            || bound.Allows(bound.CountsMatches ? ExactNumber.Of(matches) : size)
            || Fail($"must satisfy {bound.Keyword}", bound.Value)
        );

    private JsonElement Charge(JsonElement value)
    {
        budget.Spend(JsonMarshal.GetRawUtf8Value(value).Length);
        return value;
    }

    private string Charge(string name)
    {
        budget.Spend(2 + (name.Length / 8));
        return name;
    }

    private bool Fail(string reason, object? detail = null)
    {
        _failurePath.Clear();
        _failure = (reason, detail);
        return false;
    }
}
