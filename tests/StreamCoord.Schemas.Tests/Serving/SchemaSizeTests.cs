using System.Net;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Memory;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Registry;
using StreamCoord.TestSupport;
using static StreamCoord.Schemas.Tests.Serving.RegistryServer;

namespace StreamCoord.Schemas.Tests.Serving;

public sealed class SchemaSizeTests
{
    [Theory]
    [InlineData(SchemaType.Json, """{"allOf":[""", "{},", "{}]}")]
    [InlineData(SchemaType.Json, """{"enum":[""", "#,", "0]}")]
    [InlineData(SchemaType.Json, """{"properties":{""", "\"#\":{\"type\":\"string\"},", "\"a\":{}}}")]
    [InlineData(SchemaType.Avro, """{"type":"int","a":[""", "{},", "{}]}")]
    [InlineData(SchemaType.Avro, """{"type":"enum","name":"E","symbols":[""", "\"a#\",", "\"b\"]}")]
    [InlineData(
        SchemaType.Avro,
        """{"type":"record","name":"R","fields":[""",
        """{"name":"a#","type":"int"},""",
        """{"name":"b","type":"int"}]}"""
    )]
    [InlineData(SchemaType.Protobuf, "", "message A#{}", "")]
    [InlineData(SchemaType.Protobuf, "enum E{", "A#=#;", "}")]
    [InlineData(SchemaType.Protobuf, "option (a)={", "a:1 ", "};")]
    [InlineData(SchemaType.Protobuf, "", "IgAiACIA", "")] // A descriptor of empty messages.
    public void TheEstimate_CoversWhatAParserAllocates(SchemaType type, string start, string element, string end)
    {
        var source = new SchemaSource(
            start + string.Concat(Enumerable.Range(0, 5_000).Select(i => element.Replace("#", $"{i}"))) + end,
            []
        );

        Allocations.AssertAtMost(SchemaSize.Of(source).EstimateMemory(type), () =>
            Record.Exception(() => ParsedSchema.Parse(type, source))
        );
    }

    [Fact]
    public async Task ALargeSchema_WaitsForMemory_AndATooLargeOneIsRefusedAtOnce()
    {
        const int Budget = 64 << 20;
        await using RegistryServer registry = await StartAsync(null, ("Memory:RequestBytesMax", $"{Budget}"), ("Memory:PatienceMs", "200"));
        RequestMemory memory = registry.Server.Services.GetRequiredService<RequestMemory>();
        string[] routes = ["POST /subjects/s", "POST /subjects/s/versions", "POST /compatibility/subjects/s/versions"];
        await registry.ExpectAsync(routes[1], AllOf(10_000), "{'id':1}");
        object referrer = new
        {
            schemaType = "JSON",
            schema = "{}",
            references = new[]
            {
                new
                {
                    name = "a",
                    subject = "s",
                    version = 1,
                },
            },
        };

        await memory.TakeAsync(memory.LargeBytesMax - (7 << 20), TestContext.Current.CancellationToken);
        foreach (string route in routes)
        {
            JsonNode? refusal = await registry.ExpectAsync(route, AllOf(650_000), 42209);
            Assert.Contains("Schemas:ElementsMax", (string?)refusal!["message"], StringComparison.Ordinal);
            await AssertUnavailableAsync(route, AllOf(10_000));
            await AssertUnavailableAsync(route, referrer);
            await Poll.UntilAsync(() => Task.FromResult(memory.TakenBytes == memory.LargeBytesMax - (7 << 20)));
        }
        memory.Return(memory.LargeBytesMax - (7 << 20));

        await registry.ExpectAsync(routes[0], AllOf(10_000), "{'id':1}");
        await Poll.UntilAsync(() => Task.FromResult(memory.TakenBytes == 0));

        async Task AssertUnavailableAsync(string route, object body)
        {
            using HttpResponseMessage response = await registry.Http.PostAsJsonAsync(route.Split(' ')[1], body);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        }

        static object AllOf(int count) =>
            new { schemaType = "JSON", schema = $$"""{"allOf":[{{string.Join(',', Enumerable.Repeat("{}", count))}}]}""" };
    }
}
