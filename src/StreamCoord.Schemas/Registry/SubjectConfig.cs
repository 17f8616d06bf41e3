using System.Text.Json;
using System.Text.Json.Nodes;

namespace StreamCoord.Schemas.Registry;

/// <summary>The settings of a subject or scope. Null means inherited.</summary>
internal sealed record SubjectConfig(
    string? CompatibilityLevel = null,
    string? Alias = null,
    bool? Normalize = null,
    bool? ValidateFields = null,
    bool? ValidateNewSchemas = null,
    bool? ValidateRules = null,
    string? CompatibilityPolicy = null,
    string? CompatibilityGroup = null,
    SchemaMetadata? DefaultMetadata = null,
    SchemaMetadata? OverrideMetadata = null,
    RuleSet? DefaultRuleSet = null,
    RuleSet? OverrideRuleSet = null
)
{
    public static IReadOnlyList<string> Levels { get; } =
    ["NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];

    public SubjectConfig Inherit(SubjectConfig? outer) =>
        outer is null
            ? this
            : new(
                CompatibilityLevel ?? outer.CompatibilityLevel,
                Alias,
                Normalize ?? outer.Normalize,
                ValidateFields ?? outer.ValidateFields,
                ValidateNewSchemas ?? outer.ValidateNewSchemas,
                ValidateRules ?? outer.ValidateRules,
                CompatibilityPolicy ?? outer.CompatibilityPolicy,
                CompatibilityGroup ?? outer.CompatibilityGroup,
                DefaultMetadata ?? outer.DefaultMetadata,
                OverrideMetadata ?? outer.OverrideMetadata,
                DefaultRuleSet ?? outer.DefaultRuleSet,
                OverrideRuleSet ?? outer.OverrideRuleSet
            );

    public JsonObject ToJson() => JsonSerializer.SerializeToNode(this, RegistryJson.Default.SubjectConfig)!.AsObject();

    /// <summary>Applies the body of a PUT: an absent field is kept, and null clears it.</summary>
    /// <exception cref="JsonException">A field has the wrong type.</exception>
    public SubjectConfig Update(IReadOnlyDictionary<string, JsonElement> fields)
    {
        JsonObject json = ToJson();
        foreach ((string name, JsonElement value) in fields.Where(field => field.Key != "compatibilityLevel"))
        {
            json[name == "compatibility" ? "compatibilityLevel" : name] = JsonNode.Parse(value.GetRawText());
        }
        SubjectConfig next;
        try
        {
            next = json.Deserialize(RegistryJson.Default.SubjectConfig)!;
        }
        catch (InvalidOperationException invalidUnicode)
        {
            throw new JsonException(invalidUnicode.Message, invalidUnicode);
        }
        next.DefaultRuleSet?.Check();
        next.OverrideRuleSet?.Check();
        return next with
        {
            CompatibilityLevel = Choose("level", next.CompatibilityLevel, Levels),
            CompatibilityPolicy = Choose("policy", next.CompatibilityPolicy, ["STRICT", "LENIENT"]),
            Alias = next.Alias is "" ? null : next.Alias,
        };
    }

    private static string? Choose(string what, string? word, IReadOnlyList<string> words) =>
        word is null
            ? null
            : words.FirstOrDefault(known => known.Equals(word, StringComparison.OrdinalIgnoreCase))
                ?? throw new RegistryException(
                    RegistryError.InvalidCompatibility,
                    $"Invalid compatibility {what} '{word}'. Use one of {string.Join(", ", words)}."
                );
}
