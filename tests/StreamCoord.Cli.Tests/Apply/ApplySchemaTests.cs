using System.Text.Json;
using System.Text.Json.Nodes;
using Json.Schema;
using StreamCoord.Api;
using StreamCoord.Shares;
using StreamCoord.TestSupport;
using StreamCoord.Topics;
using YamlDotNet.Serialization;

namespace StreamCoord.Cli.Tests.Apply;

/// <summary>The JSON Schema with which editors complete and check the files. Its lists of configs are generated.</summary>
public sealed class ApplySchemaTests
{
    private const string SchemaPath = "docs/operating/apply.schema.json";

    private static readonly Lazy<JsonSchema> Schema = new(() => JsonSchema.FromText(File.ReadAllText(RepositoryFiles.PathOf(SchemaPath))));

    [Fact]
    public void TheSchema_HasEveryConfig()
    {
        JsonNode schema = JsonNode.Parse(File.ReadAllText(RepositoryFiles.PathOf(SchemaPath)))!;
        schema["definitions"]!["topicConfigs"]!["properties"] = Describe(TopicConfigs.All.Where(each => each.Name != TopicConfigs.Mirror));
        schema["definitions"]!["queueConfigs"]!["properties"] = Describe(new ShareConfigs(new()).All.Where(each => each.Acts));

        Assert.Null(GeneratedDocument.Compare(SchemaPath, IndentedJson.Of(schema.ToJsonString()) + "\n"));
    }

    [Fact]
    public void TheSchema_AcceptsTheManualsFiles_AndFindsAMisspeltKey()
    {
        Assert.NotEmpty(ExportTests.Examples());
        Assert.All(ExportTests.Examples(), AssertValid);
        Assert.False(IsValid("topics: {a: {partitons: 1}}"));
        Assert.False(IsValid("topics: {a: {configs: {retention: 1}}}"));
        Assert.False(IsValid("users: {a: {password: sesame}}"));
    }

    internal static void AssertValid(string yaml) => Assert.True(IsValid(yaml), yaml);

    private static bool IsValid(string yaml)
    {
        object? content = new DeserializerBuilder().WithAttemptingUnquotedStringTypeDeserialization().Build().Deserialize(yaml);
        return Schema.Value.Evaluate(JsonSerializer.SerializeToElement(content)).IsValid;
    }

    private static JsonObject Describe(IEnumerable<TopicConfigDefinition> configs) =>
        new(configs.Select(each => KeyValuePair.Create(each.Name, (JsonNode?)new JsonObject { ["description"] = each.Documentation })));
}
