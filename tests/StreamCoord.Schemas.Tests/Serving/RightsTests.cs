using Confluent.Kafka;
using StreamCoord.Cli;
using StreamCoord.Cli.Tests;
using StreamCoord.Conformance.Tests.Kafka;
using StreamCoord.TestSupport;
using static StreamCoord.Schemas.Tests.Serving.RegistryServer;
using Kafka = Confluent.Kafka.Admin;

namespace StreamCoord.Schemas.Tests.Serving;

public sealed class RightsTests : IAsyncLifetime
{
    // Each operation is also the name of the user who has it.
    private static readonly Dictionary<string, string[]> Routes = new()
    {
        ["SUBJECT_READ"] =
        [
            "GET /schemas/ids/1",
            "GET /schemas/ids/1/schema",
            "GET /schemas/ids/1/subjects",
            "GET /schemas/ids/1/versions",
            "GET /schemas/guids/GUID",
            "GET /schemas/guids/GUID/ids",
            "POST /subjects/s",
            "GET /subjects/s/metadata",
            "GET /subjects/s/versions",
            "GET /contexts/:.:/subjects/s/versions/1",
            "GET /subjects/s/versions/1/schema",
            "GET /subjects/s/versions/1/referencedby",
            "POST /compatibility/subjects/s/versions",
            "POST /compatibility/subjects/s/versions/1",
        ],
        ["SUBJECT_WRITE"] = ["POST /subjects/s/versions", "POST /subjects/s/versions/1/tags"],
        ["SUBJECT_COMPATIBILITY_READ"] = ["GET /config/s", "GET /mode/s"],
        ["SUBJECT_COMPATIBILITY_WRITE"] = ["PUT /config/s", "DELETE /config/s", "PUT /mode/s", "DELETE /mode/s"],
        ["GLOBAL_COMPATIBILITY_READ"] = ["GET /config", "GET /mode", "GET /config/:.c:"],
        ["GLOBAL_COMPATIBILITY_WRITE"] = ["PUT /config", "DELETE /config", "PUT /mode", "DELETE /mode"],
        ["SUBJECT_DELETE"] = ["DELETE /subjects/s/versions/1", "DELETE /subjects/s"],
        ["DELETE"] = ["DELETE /contexts/.c"],
    };

    private OpenIdProvider _provider = null!;
    private RegistryServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _provider = await OpenIdProvider.StartAsync();
        _server = await StartAsync(
            null,
            ("Authorization:Enabled", "true"),
            ("Authorization:AllowIfNoAcl", "true"),
            ("Authorization:SuperUsers", "User:admin"),
            ("Kafka:SaslUsers", "admin:secret"),
            ("OAuth:Issuer", _provider.Issuer),
            ("OAuth:Audience", "kafka")
        );
        await As("admin").RegisterAsync("s", RecordOf("a"), "{'id':1}");
    }

    [Fact]
    public async Task TheConsolesRoutes_ShowOnlyWhatIsReadable()
    {
        string[] acl = ["acls", "add", "--principal", "reader", "--operation", "read", "--subject", "s"];
        (await Tool.RunAsync([.. acl, "--user", "admin:secret", "--url", _server.Url])).Done();

        await As("admin").ExpectAsync("GET /v1/schemas", "{'items':[{'name':'s','compatibility':'BACKWARD'}]}");
        await As("reader").ExpectAsync("GET /v1/schemas/version?subject=s", "{'subject':{'id':1,'compatibility':null,'mode':null}}");
        await As("other").ExpectAsync("GET /v1/schemas", "{'items':[]}");
        Assert.Contains("'status':403", await As("other").SendAsync("/v1/schemas/version?subject=s"));
        Assert.DoesNotContain("'kind':'schema'", await As("other").SendAsync("/v1/names?filter=s"));
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _provider.DisposeAsync();
    }

    [Fact]
    public async Task EachRoute_NeedsItsOperation()
    {
        _server.Http.DefaultRequestHeaders.Add("Confluent-Accept-Unknown-Properties", "true");
        string guid = (string)(await _server.ExpectAsync("GET /schemas/ids/1", "{}"))!["guid"]!;
        foreach (string operation in Routes.Keys)
        {
            (await AllowAsync(operation, operation, "--subject", operation[0] == 'S' ? "s" : "__GLOBAL")).Done();
        }

        foreach (
            var (needed, route, user) in from pair in Routes
            from route in pair.Value
            from user in Routes.Keys
            select (pair.Key, route, user)
        )
        {
            using var request = new HttpRequestMessage(new HttpMethod(route.Split(' ')[0]), route.Split(' ')[1].Replace("GUID", guid));
            request.Content = JsonContent.Create(new { schema = RecordOf("a"), mode = "READWRITE" });
            using HttpResponseMessage response = await As(user).Http.SendAsync(request, TestContext.Current.CancellationToken);
            bool isAllowed = user == needed || user == needed.Replace("COMPATIBILITY_READ", "COMPATIBILITY_WRITE");
            Assert.True(
                isAllowed ? (int)response.StatusCode is 200 or 204 or 404 : (int)response.StatusCode == 403,
                $"{route} as {user}: {response.StatusCode}"
            );
        }
    }

    [Fact]
    public async Task WithoutRead_NeitherTextNorNamesAreRevealed()
    {
        _server.Http.DefaultRequestHeaders.Add("Confluent-Accept-Unknown-Properties", "true");
        (await AllowAsync("writer", "write", "--subject", "s")).Done();

        await As("writer").RegisterAsync("s", "", "{'id':1,'schema':null}");
        Assert.DoesNotContain(
            "'s'",
            (string?)(await As("writer").ExpectAsync("GET /schemas/ids/1", 40301))!["message"],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task ASubjectWithoutAcls_IsAsProtectedAsTheTopic()
    {
        (await AllowAsync("reader", "read", "--topic", "_schemas")).Done();
        (await AllowAsync("registry", "all", "--topic", "_schemas")).Done();

        await As("alice").ExpectAsync("GET /schemas/ids/1", 40301);
        await As("alice").ExpectAsync("GET /subjects", "[]");
        await As("alice").ExpectAsync("GET /schemas", "[]");
        await As("reader").ExpectAsync("GET /subjects", "['s']");
        await As("reader").RegisterAsync("t", RecordOf("a"), 40301);
        await As("reader").ExpectAsync("PUT /mode", new { mode = "READWRITE" }, 40301);
        await As("registry").RegisterAsync("t", RecordOf("a"), "{'id':1}");

        (await AllowAsync("alice", "read", "--subject", "s", "--prefixed")).Done();
        await As("alice").ExpectAsync("GET /subjects", "['s']");
        await As("reader").ExpectAsync("GET /subjects", "['t']");
        await As("registry")
            .ExpectAsync(
                "POST /subjects/u/versions",
                new
                {
                    schema = "\"R\"",
                    references = new[]
                    {
                        new
                        {
                            name = "R",
                            subject = "s",
                            version = 1,
                        },
                    },
                },
                40301
            );
        Assert.Contains("__GLOBAL", (await AllowAsync("lister", "global_read", "--subject", "s")).Error);
        (await AllowAsync("lister", "global_read", "--subject", "__GLOBAL")).Done();
        await As("lister").ExpectAsync("GET /subjects", "['s','t']");
        await As("lister").ExpectAsync("GET /schemas", "[]");
    }

    [Fact]
    public async Task AnImport_LogsInWithAPasswordOrAToken()
    {
        (await AllowAsync("reader", "read", "--topic", "_schemas")).Done();
        await using RegistryServer target = await StartAsync();
        string[] import = ["schemas", "import", "--from", _server.Url, "--url", target.Url];

        Assert.Contains("Authentication is required", (await Tool.RunAsync(import)).Error);
        Assert.Equal(ExitCodes.Refused, (await Tool.RunAsync([.. import, "--from-user", "admin:wrong"])).Code);
        Assert.Contains("imported: 1.", (await Tool.RunAsync([.. import, "--from-user", "admin:secret"])).Done().Out);
        Assert.Contains("present: 1.", (await Tool.RunAsync([.. import, "--from-token", _provider.Issue("reader")])).Done().Out);
    }

    [Fact]
    public async Task KafkaClients_NeitherSeeNorDeleteAclsOnSubjects()
    {
        (await AllowAsync("alice", "read", "--subject", "a/b", "--topic", "t")).Done();
        (await AllowAsync("ANONYMOUS", "alter", "--cluster")).Done();
        using IAdminClient admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = _server.Server.BootstrapServers }
        ).Build();
        var all = new Kafka.AclBindingFilter
        {
            PatternFilter = new() { Type = Kafka.ResourceType.Any, ResourcePatternType = Kafka.ResourcePatternType.Any },
            EntryFilter = new()
            {
                Principal = "User:alice",
                Operation = Kafka.AclOperation.Any,
                PermissionType = Kafka.AclPermissionType.Any,
            },
        };

        Assert.Single((await admin.DescribeAclsAsync(all)).AclBindings);
        Assert.Single((await admin.DeleteAclsAsync([all]))[0].AclBindings);

        Assert.Contains("a/b", (await RunAsync("acls", "list")).Done().Out);
        (await RunAsync("acls", "remove", "--principal", "alice", "--operation", "subject_read", "--subject", "a/b")).Done();
    }

    [Fact]
    public async Task AReadOnlyApi_ServesSerializers_AndRefusesChanges()
    {
        using var directory = new TemporaryDirectory();
        await using (RegistryServer writable = await StartAsync(directory.Path))
        {
            await writable.RegisterAsync("s", RecordOf("a"), "{'id':1}");
        }
        await using RegistryServer server = await StartAsync(directory.Path, ("Console:ReadOnly", "true"));

        await server.RegisterAsync("s", RecordOf("a"), "{'id':1}");
        await server.ExpectAsync("POST /subjects/s", new { schema = RecordOf("a") }, "{'version':1}");
        foreach (string route in Routes.Where(pair => !pair.Key.EndsWith("READ", StringComparison.Ordinal)).SelectMany(pair => pair.Value))
        {
            await server.ExpectAsync(
                route,
                new
                {
                    schema = RecordOf("a", "b?"),
                    metadata = new { properties = new { k = "v" } },
                    mode = "READWRITE",
                },
                40301
            );
        }
    }

    private RegistryServer As(string user)
    {
        _server.Http.DefaultRequestHeaders.Authorization = new("Bearer", _provider.Issue(user));
        return _server;
    }

    private Task<ToolResult> AllowAsync(string user, string operation, params string[] resource) =>
        RunAsync(["acls", "add", "--principal", user, "--operation", operation, .. resource]);

    private Task<ToolResult> RunAsync(params string[] arguments) =>
        Tool.RunAsync([.. arguments, "--url", _server.Url, "--user", "admin:secret"]);
}
