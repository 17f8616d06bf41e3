using System.Text.Json.Nodes;
using static StreamCoord.Schemas.Tests.Serving.RegistryServer;

namespace StreamCoord.Schemas.Tests.Serving;

public sealed class RouteTests : IAsyncLifetime
{
    private const string Text = "\"string\"";

    private RegistryServer _registry = null!;

    public async ValueTask InitializeAsync() =>
        _registry = await StartAsync(null, ("Schemas:VersionsMax", "5"), ("Schemas:Endpoint", "127.0.0.1:0"));

    public ValueTask DisposeAsync() => _registry.DisposeAsync();

    [Fact]
    public async Task EqualContent_HasOneId_AndIsFoundByEveryRoute()
    {
        await _registry.ExpectAsync("GET /subjects", "[]");
        await _registry.RegisterAsync("a", """{ "type": "string" }""", "{'id':1,'schema':null}");
        await _registry.RegisterAsync("a", Text, "{'id':1}");
        await _registry.RegisterAsync("p%2Fq%252F", Text, "{'id':1}");
        await _registry.ExpectAsync("GET /subjects", "['a','p/q%2F']");
        await _registry.ExpectAsync("GET /subjects?offset=1&limit=1", "['p/q%2F']");
        await _registry.ExpectAsync("GET /subjects/a/versions", "[1]");
        await _registry.ExpectAsync("GET /subjects/a/versions/LATEST", "{'subject':'a','version':1,'id':1,'guid':null,'schemaType':null}");
        await _registry.ExpectAsync("GET /subjects/a/versions/-1/schema", Text);
        await _registry.ExpectAsync(
            "POST /subjects/a?deleted=False",
            new
            {
                schema = Text,
                metadata = (object?)null,
                other = 1,
            },
            "{'id':1}"
        );
        await _registry.ExpectAsync("GET /schemas/ids/1?fetchMaxId=True&subject=x", "{'maxId':1}");
        await _registry.ExpectAsync("GET /schemas/ids/1/versions", "[{'subject':'a','version':1},{'version':1}]");
        await _registry.ExpectAsync("GET /schemas?subjectPrefix=p", "[{'id':1}]");
        await _registry.ExpectAsync("GET /associations/resources/-/t?resourceType=topic", "[]");

        // The MD5 of the text.
        const string Guid = "095d71cf-1255-6b9d-5e33-0ad575b3df5d";
        _registry.Http.DefaultRequestHeaders.Add("Confluent-Accept-Unknown-Properties", "true");
        await _registry.RegisterAsync("a", Text, $"{{'version':1,'guid':'{Guid}','schemaType':'AVRO'}}");
        await _registry.ExpectAsync($"GET /schemas/guids/{Guid}/ids", "[{'context':'.','id':1}]");
    }

    [Fact]
    public async Task BadRequests_HaveTheRegistrysCodes()
    {
        await _registry.RegisterAsync("a", Text, "{}");
        await _registry.ExpectAsync("GET /subjects/b/versions", 40401);
        await _registry.ExpectAsync("GET /subjects/a/versions/2", 40402);
        await _registry.ExpectAsync("GET /subjects/a/versions/0", 42202);
        await _registry.ExpectAsync("GET /schemas/ids/2", 40403);
        await _registry.ExpectAsync("POST /subjects/a", new { schema = "\"int\"" }, 40403);
        await _registry.ExpectAsync("GET /subjects/a/unknown", 404);
        await _registry.ExpectAsync("GET /dek-registry/v1/keks", 404);
        await _registry.ExpectAsync("PUT /subjects", 405);
        await _registry.ExpectAsync("POST /subjects/a/versions", "{", 400);
        await _registry.ExpectAsync("PUT /config", new { normalize = 5 }, 400);
        await _registry.ExpectAsync("PUT /config", """{"alias":"\ud800"}""", 400);
        await _registry.ExpectAsync("PUT /config", new { compatibilityGroup = new string('x', 4_300_000) }, 42209);
        await _registry.ExpectAsync("PUT /config", new { compatibility = "SOME" }, 42203);
        await _registry.ExpectAsync("PUT /mode", new { mode = "SOME" }, 42204);
        await _registry.ExpectAsync("POST /subjects/b/versions", new { schema = Text, schemaType = "XML" }, 42201);
        await _registry.ExpectAsync("POST /subjects/b/versions", new { schema = Text, references = new object?[1] }, 42201);
        await _registry.ExpectAsync("POST /subjects/b/versions", new { schema = Text, version = 2 }, 42201);
        await _registry.ExpectAsync(
            "POST /subjects/b/versions",
            new { schema = Text, ruleSet = new { domainRules = new object?[1] } },
            42210
        );
        await _registry.RegisterAsync("b", "", 42201);
        await _registry.RegisterAsync("b", new string('[', 100_000), 42201);
        await _registry.RegisterAsync("b%01", Text, 42208);
        await _registry.RegisterAsync("b", Text + new string(' ', 2_100_000), 42209);
        await _registry.RegisterAsync("b", RecordOf([.. Enumerable.Range(0, 40_000).Select(i => $"f{i}")]), "{'id':2}");
        for (int version = 1; version <= 6; version++)
        {
            await _registry.RegisterAsync("c", RecordOf($"f{version}?"), version <= 5 ? "{}" : 42205);
        }
    }

    [Fact]
    public async Task OwnListener_ServesOnlyTheRegistry_WhateverJavaAccepts()
    {
        string endpoints = await File.ReadAllTextAsync(
            Path.Combine(_registry.Server.DataDirectory, "endpoints.json"),
            TestContext.Current.CancellationToken
        );
        _registry.Http.BaseAddress = new Uri($"http://{JsonNode.Parse(endpoints)!["schemas"]}");
        _registry.Http.DefaultRequestHeaders.TryAddWithoutValidation("Accept", "text/html, image/gif, *; q=.2");

        await _registry.ExpectAsync("GET /", "{}");
        await _registry.ExpectAsync("GET /schemas/types", "['AVRO','JSON','PROTOBUF']");
        await _registry.ExpectAsync("GET /v3/clusters", 404);
        await _registry.ExpectAsync("GET /console/", 404);
        using var plain = new StringContent("{}");
        using HttpResponseMessage refused = await _registry.Http.PutAsync("/config", plain, TestContext.Current.CancellationToken);
        Assert.Equal((415, MediaType), ((int)refused.StatusCode, refused.Content.Headers.ContentType!.MediaType));
    }

    [Fact]
    public async Task EachLevel_ChecksItsDirectionsAndVersions()
    {
        await _registry.RegisterAsync("s", RecordOf("a", "b"), "{}");
        await _registry.RegisterAsync("s", RecordOf("a?", "b", "c?"), "{}");
        await _registry.RegisterAsync("s", RecordOf("new"), 40901);
        // These break, in turn: backward, forward, only transitive backward, only transitive forward.
        string[] candidates = [RecordOf("a", "b", "d"), RecordOf("a"), RecordOf("a", "b", "c"), RecordOf("b")];
        (string, string)[] levels =
        [
            ("none", "++++"),
            ("BACKWARD", "-+++"),
            ("FORWARD", "+-++"),
            ("FULL", "--++"),
            ("BACKWARD_TRANSITIVE", "-+-+"),
            ("FORWARD_TRANSITIVE", "+-+-"),
            ("FULL_TRANSITIVE", "----"),
        ];
        foreach ((string compatibility, string verdicts) in levels)
        {
            await _registry.ExpectAsync(
                "PUT /config/s",
                new { compatibility },
                $"{{'compatibility':'{compatibility.ToUpperInvariant()}'}}"
            );
            foreach ((string schema, char verdict) in candidates.Zip(verdicts))
            {
                await _registry.ExpectAsync(
                    "POST /compatibility/subjects/s/versions?verbose=true",
                    new { schema },
                    verdict == '+' ? "{'is_compatible':true,'messages':[]}" : "{'is_compatible':false}"
                );
            }
        }
        await _registry.ExpectAsync("POST /compatibility/subjects/s/versions/2", new { schema = candidates[3] }, "{'is_compatible':true}");
        await _registry.ExpectAsync("POST /compatibility/subjects/t/versions/latest", new { schema = Text }, "{'is_compatible':true}");
        await _registry.ExpectAsync("POST /compatibility/subjects/s/versions/9", new { schema = Text }, 40402);
    }

    [Fact]
    public async Task Deletion_IsSoftFirst_AndRespectsReferences()
    {
        await _registry.RegisterAsync("r", RecordOf("a"), "{'id':1}");
        await _registry.ExpectAsync("PUT /config/r", new { compatibility = "NONE" }, "{}");
        await _registry.ExpectAsync(
            "POST /subjects/u/versions",
            new
            {
                schema = """["null","R"]""",
                references = new[]
                {
                    new
                    {
                        name = "R",
                        subject = "r",
                        version = -1,
                    },
                },
            },
            "{'id':2}"
        );
        await _registry.ExpectAsync("POST /subjects/u", new { schema = $"""["null",{RecordOf("a")}]""" }, "{'references':[{'version':1}]}");
        await _registry.ExpectAsync("GET /subjects/r/versions/1/referencedby", "[2]");
        await _registry.ExpectAsync("DELETE /subjects/r", 42206);
        await _registry.ExpectAsync("DELETE /subjects/r?permanent=true", 40405);
        await _registry.ExpectAsync("DELETE /subjects/u/versions/1?permanent=true", 40407);
        await _registry.ExpectAsync("DELETE /subjects/u/versions/latest", "1");
        await _registry.ExpectAsync("DELETE /subjects/u/versions/1", 40406);
        await _registry.ExpectAsync("DELETE /subjects/r", "[1]");
        await _registry.ExpectAsync("DELETE /subjects/r", 40404);
        await _registry.ExpectAsync("GET /subjects", "[]");
        await _registry.ExpectAsync("GET /subjects?deletedOnly=true", "['r','u']");
        await _registry.ExpectAsync("GET /schemas/ids/2/schema?format=resolved", "['null',{'name':'R'}]");
        await _registry.ExpectAsync("DELETE /subjects/r?permanent=true", 42206);
        await _registry.ExpectAsync("DELETE /subjects/u?permanent=true", "[1]");
        await _registry.ExpectAsync("GET /schemas/ids/2", 40403);
        await _registry.RegisterAsync("r", RecordOf("a"), "{'id':1}");
        await _registry.ExpectAsync("GET /subjects/r/versions?deleted=true", "[2]");
        await _registry.ExpectAsync("DELETE /subjects/r", "[2]");
        await _registry.ExpectAsync("DELETE /subjects/r?permanent=true", "[2]");
        await _registry.ExpectAsync("GET /config/r", 40408);
        await _registry.RegisterAsync("r", Text, "{'id':3}");
    }

    [Fact]
    public async Task Contexts_HaveTheirOwnIdsAndConfigs()
    {
        await _registry.RegisterAsync("a", "\"int\"", "{'id':1}");
        await _registry.RegisterAsync(":.c:b", Text, "{'id':1}");
        await _registry.ExpectAsync("GET /contexts", "['.','.c']");
        await _registry.ExpectAsync("GET /contexts/.c/subjects", "[':.c:b']");
        await _registry.ExpectAsync("GET /contexts/c/schemas/ids/1/schema", Text);
        await _registry.ExpectAsync("GET /schemas/ids/1/schema?subject=b", Text);
        await _registry.ExpectAsync("GET /schemas/ids/1/schema", "'int'");
        await _registry.ExpectAsync("GET /subjects/b/versions/1", "{'subject':':.c:b'}");
        await _registry.ExpectAsync("DELETE /contexts/.c", 42211);
        await _registry.ExpectAsync("PUT /config", new { compatibility = "FULL" }, "{}");
        await _registry.ExpectAsync("GET /config/:.c:b?defaultToGlobal=true", "{'compatibilityLevel':'BACKWARD'}");
        await _registry.ExpectAsync("PUT /config/:.__GLOBAL:", new { compatibility = "NONE" }, "{}");
        await _registry.ExpectAsync("GET /contexts/.c/config", "{'compatibilityLevel':'NONE'}");
        await _registry.ExpectAsync("PUT /config", new { normalize = true }, "{'compatibility':'FULL','normalize':true}");
        await _registry.ExpectAsync("DELETE /config", "{'compatibilityLevel':'FULL'}");
        await _registry.ExpectAsync("PUT /config/other", new { alias = "a" }, "{'alias':'a'}");
        await _registry.ExpectAsync("GET /subjects/other/versions/1", "{'subject':'a'}");
    }

    [Fact]
    public async Task Modes_AllowImportsWithIds_AndOnlyKnownSchemasWhenReadOnly()
    {
        var imported = new
        {
            schema = Text,
            id = 70,
            version = 3,
        };
        await _registry.ExpectAsync("POST /subjects/a/versions", imported, 42205);
        await _registry.ExpectAsync("PUT /mode", new { mode = "IMPORT" }, "{'mode':'IMPORT'}");
        await _registry.RegisterAsync("a", Text, 42205);
        await _registry.ExpectAsync("POST /subjects/a/versions", imported, "{'id':70}");
        await _registry.ExpectAsync("POST /subjects/b/versions", imported with { schema = "\"int\"" }, 42205);
        await _registry.ExpectAsync("PUT /mode", new { mode = "READONLY" }, "{}");
        await _registry.RegisterAsync("a", Text, "{'id':70}");
        await _registry.RegisterAsync("b", Text, 42205);
        await _registry.ExpectAsync("DELETE /subjects/a", 42205);
        await _registry.ExpectAsync("PUT /config", new { compatibility = "FULL" }, 42205);
        await _registry.ExpectAsync("PUT /mode", new { mode = "IMPORT" }, 42205);
        await _registry.ExpectAsync("GET /mode/a", 40409);
        await _registry.ExpectAsync("PUT /mode/a", new { mode = "READWRITE" }, "{}");
        await _registry.RegisterAsync("a", "\"bytes\"", "{'id':71}");
        await _registry.ExpectAsync("GET /subjects/a/versions", "[3,4]");
    }

    [Fact]
    public async Task MetadataRulesAndTags_ArePartOfTheContent_AndAreInherited()
    {
        const string Register = "POST /subjects/s/versions";
        var contract = new
        {
            metadata = new { properties = new { owner = "x" } },
            ruleSet = new { domainRules = new[] { new { name = "n", type = "CEL" } } },
        };
        await _registry.RegisterAsync("s", RecordOf("a"), "{'id':1}");
        await _registry.ExpectAsync(Register, contract, "{'id':2}");
        await _registry.ExpectAsync(Register, contract, "{'id':2}");
        await _registry.RegisterAsync("s", RecordOf("a?"), "{'id':3,'ruleSet':{'domainRules':[{'name':'n'}]}}");
        await _registry.RegisterAsync("s", RecordOf("a?"), "{'id':3}");
        await _registry.ExpectAsync("GET /subjects/s/metadata?key=owner&value=x", "{'version':3}");
        await _registry.ExpectAsync(Register, new { version = -1 }, "{'id':4,'metadata':{'properties':{'confluent:version':'4'}}}");
        var tag = new { schemaEntity = new { entityPath = "R.a", entityType = "sr_field" }, tags = new[] { "PII" } };
        await _registry.ExpectAsync($"{Register}/latest/tags", new { tagsToAdd = new[] { tag } }, "{'id':5}");
        await _registry.ExpectAsync("GET /schemas/ids/5?findTags=*", "{'schemaTags':[{'tags':['PII']}]}");
    }
}
