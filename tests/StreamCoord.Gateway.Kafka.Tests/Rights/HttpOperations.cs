using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using StreamCoord.Security;
using StreamCoord.TestSupport;

namespace StreamCoord.Gateway.Kafka.Tests.Rights;

/// <summary>The matrix rows for HTTP, one per method and path in the OpenAPI document.</summary>
internal sealed class HttpOperations(SecureSiloFixture fixture)
{
    /// <summary>
    /// The required permissions. <c>shown</c>: unauthorized items are omitted from the response. <c>open</c>: always allowed, because znode
    /// ACLs apply or there is nothing to protect. <c>login</c>: allowed to every user, but not to anonymous clients.
    /// </summary>
    private const string Table = """
        GET /v1/topics/{topic}/partitions/{partition}/records: Read Topic
        DELETE /v1/topics/{topic}/partitions/{partition}/records: Delete Topic
        GET /v1/topics/{topic}/records:stream: Read Topic
        POST /v1/topics/{topic}/records:stream: Read Topic
        PUT /v1/topics/{topic}/records:import: Write Topic
        POST /v1/topics/{topic}/records:import: Write Topic
        GET /v1/undo: open
        GET /v1/undo/{id}: open
        POST /v1/undo/{id}: open
        DELETE /v1/undo/{id}: open
        GET /v3/clusters: open
        GET /v3/clusters/{cluster}: open
        GET /v3/clusters/{cluster}/topics: shown Describe Topic
        POST /v3/clusters/{cluster}/topics: Create Topic
        GET /v3/clusters/{cluster}/topics/{topic}: Describe Topic
        PATCH /v3/clusters/{cluster}/topics/{topic}: Alter Topic
        DELETE /v3/clusters/{cluster}/topics/{topic}: Delete Topic
        GET /v3/clusters/{cluster}/topics/{topic}/partitions: Describe Topic
        GET /v3/clusters/{cluster}/topics/{topic}/partitions/{partition}: Describe Topic
        GET /v3/clusters/{cluster}/topics/{topic}/configs: DescribeConfigs Topic
        POST /v3/clusters/{cluster}/topics/{topic}/configs:alter: AlterConfigs Topic
        GET /v3/clusters/{cluster}/topics/{topic}/configs/{config}: DescribeConfigs Topic
        PUT /v3/clusters/{cluster}/topics/{topic}/configs/{config}: AlterConfigs Topic
        DELETE /v3/clusters/{cluster}/topics/{topic}/configs/{config}: AlterConfigs Topic
        GET /v3/clusters/{cluster}/brokers: Describe Cluster
        GET /v3/clusters/{cluster}/brokers/{broker}: Describe Cluster
        GET /v3/clusters/{cluster}/brokers/{broker}/partition-replicas: Describe Cluster
        POST /v1/brokers/{broker}/drain: Alter Cluster
        GET /v1/brokers/{broker}/loggers: DescribeConfigs Cluster
        PATCH /v1/brokers/{broker}/loggers: AlterConfigs Cluster
        GET /v1/brokers/{broker}/safe-to-stop: Describe Cluster
        GET /v1/mirrors: Describe Cluster
        POST /v1/mirrors:check: Alter Cluster
        GET /v1/mirrors/{mirror}: Describe Cluster
        PUT /v1/mirrors/{mirror}: Alter Cluster
        PATCH /v1/mirrors/{mirror}: Alter Cluster
        DELETE /v1/mirrors/{mirror}: Alter Cluster
        POST /v1/mirrors/{mirror}:sync: Alter Cluster
        POST /v1/mirrors/{mirror}:promote: Alter Cluster
        POST /v1/mirrors/{mirror}:failover: Alter Cluster
        POST /v1/mirrors/{mirror}:resync: Alter Cluster
        POST /v1/topics/{topic}/records:push: Alter Cluster Read Topic
        POST /v1/topics/{topic}/configs:preview: AlterConfigs Topic
        POST /v1/broker-configs:preview: AlterConfigs Cluster
        GET /v1/tier: Describe Cluster
        GET /v1/tables: shown Describe Topic
        GET /v1/topics/{topic}/table: Describe Topic
        GET /v1/topics/{topic}/table/proposal: Read Topic
        GET /v1/topics/{topic}/table/rows: Read Topic
        POST /v1/topics/{topic}/table:verify: Alter Cluster
        DELETE /v1/topics/{topic}/table: Delete Topic
        GET /iceberg/v1/config: open
        POST /iceberg/v1/oauth/tokens: login
        GET /iceberg/v1/namespaces: open
        GET /iceberg/v1/namespaces/{namespace}: open
        HEAD /iceberg/v1/namespaces/{namespace}: open
        GET /iceberg/v1/namespaces/{namespace}/tables: shown Read Topic
        GET /iceberg/v1/namespaces/{namespace}/tables/{table}: Read Topic
        GET /iceberg/v1/namespaces/{namespace}/tables/{table}/credentials: Read Topic
        HEAD /iceberg/v1/namespaces/{namespace}/tables/{table}: Read Topic
        POST /iceberg/v1/namespaces/{namespace}/tables/{table}/metrics: Read Topic
        GET /iceberg/files/{topic}/{table}/{kind}/{file}: Read Topic
        HEAD /iceberg/files/{topic}/{table}/{kind}/{file}: Read Topic
        DELETE /v1/tier/backups: Alter Cluster
        DELETE /v1/tier/backups/missing: Alter Cluster
        GET /v1/tier/unexplained: Alter Cluster
        DELETE /v1/tier/unexplained: Alter Cluster
        POST /v1/storage:take-over: Alter Cluster
        POST /v1/storage:branch-off: Alter Cluster
        POST /v1/topics/{topic}/tier:discard-damaged: Alter Cluster
        GET /v1/topics/{topic}/tier: Describe Topic
        POST /v1/topics/{topic}/tier:verify: Alter Cluster
        GET /v1/balance: Describe Cluster
        GET /v1/balance/plan: Describe Cluster
        POST /v1/balance:configure: Alter Cluster
        POST /v1/balance:pause: Alter Cluster
        POST /v1/balance:cancel: Alter Cluster
        POST /v1/balance:resume: Alter Cluster
        DELETE /v1/balance/pins/{topic}: Alter Cluster
        POST /v1/brokers/{broker}/confirm-clock: Alter Cluster
        PUT /v1/brokers/{broker}/maintenance: Alter Cluster
        DELETE /v1/brokers/{broker}/maintenance: Alter Cluster
        GET /v1/quorum: Describe Cluster
        PUT /v1/quorum/voters/{broker}: Alter Cluster
        DELETE /v1/quorum/voters/{broker}: Alter Cluster
        POST /v1/topics:replicate: Alter Cluster
        GET /v3/clusters/{cluster}/brokers/-/configs: DescribeConfigs Cluster
        GET /v3/clusters/{cluster}/brokers/{broker}/configs: DescribeConfigs Cluster
        POST /v3/clusters/{cluster}/brokers/{broker}/configs:alter: AlterConfigs Cluster
        GET /v3/clusters/{cluster}/brokers/{broker}/configs/{config}: DescribeConfigs Cluster
        PUT /v3/clusters/{cluster}/brokers/{broker}/configs/{config}: AlterConfigs Cluster
        DELETE /v3/clusters/{cluster}/brokers/{broker}/configs/{config}: AlterConfigs Cluster
        GET /v3/clusters/{cluster}/broker-configs: DescribeConfigs Cluster
        POST /v3/clusters/{cluster}/broker-configs:alter: AlterConfigs Cluster
        GET /v3/clusters/{cluster}/broker-configs/{config}: DescribeConfigs Cluster
        PUT /v3/clusters/{cluster}/broker-configs/{config}: AlterConfigs Cluster
        DELETE /v3/clusters/{cluster}/broker-configs/{config}: AlterConfigs Cluster
        POST /v1/backups: Alter Cluster
        GET /v1/topics/{topic}/restore: Alter Cluster
        PUT /v1/topics/{topic}/restore: Alter Cluster
        POST /v1/topics/{topic}/restore/partitions/{partition}: Alter Cluster
        POST /v1/topics/{topic}/restore:finish: Alter Cluster
        POST /v1/tree/import: Alter Cluster
        GET /v3/clusters/{cluster}/topics/{topic}/partitions/{partition}/offset: Describe Topic
        GET /v3/clusters/{cluster}/topics/{topic}/partitions/{partition}/replicas: Describe Topic
        GET /v3/clusters/{cluster}/topics/{topic}/partitions/{partition}/replicas/{broker}: Describe Topic
        GET /v3/clusters/{cluster}/topics/{topic}/partitions/{partition}/reassignment: Describe Cluster
        GET /v3/clusters/{cluster}/topics/{topic}/partitions/-/reassignment: Describe Cluster
        GET /v3/clusters/{cluster}/topics/-/partitions/-/reassignment: Describe Cluster
        GET /v1/topics/{topic}/partitions/{partition}/offset: Describe Topic
        GET /v1/topics/{topic}/partitions/{partition}/verification: Describe Topic
        POST /v1/topics/{topic}/partitions/{partition}/unclean-election: Alter Cluster
        POST /v1/unclean-elections: Alter Cluster
        GET /v3/clusters/{cluster}/topics/-/configs: shown DescribeConfigs Topic
        GET /v3/clusters/{cluster}/consumer-groups: shown Describe Group
        GET /v3/clusters/{cluster}/consumer-groups/{group}: Describe Group
        GET /v3/clusters/{cluster}/consumer-groups/{group}/consumers: Describe Group
        GET /v3/clusters/{cluster}/consumer-groups/{group}/consumers/{consumer}: Describe Group
        GET /v3/clusters/{cluster}/consumer-groups/{group}/consumers/{consumer}/assignments: Describe Group
        GET /v3/clusters/{cluster}/consumer-groups/{group}/consumers/{consumer}/assignments/{topic}/partitions/{partition}: Describe Group
        GET /v3/clusters/{cluster}/consumer-groups/{group}/lag-summary: Describe Group
        GET /v3/clusters/{cluster}/consumer-groups/{group}/lags: Describe Group
        GET /v3/clusters/{cluster}/consumer-groups/{group}/lags/{topic}/partitions/{partition}: Describe Group
        POST /v1/groups/{group}/offsets: Read Group
        DELETE /v1/groups/{group}: Delete Group
        GET /v1/clients: Describe Cluster
        GET /v1/client-subscriptions: DescribeConfigs Cluster
        PUT /v1/client-subscriptions/{subscription}: AlterConfigs Cluster
        DELETE /v1/client-subscriptions/{subscription}: AlterConfigs Cluster
        GET /v1/tokens: login
        POST /v1/tokens: login
        POST /v1/tokens/{token}/renew: login
        DELETE /v1/tokens/{token}: login
        GET /v1/security: Describe Cluster
        GET /v1/roles: Describe Cluster
        PUT /v1/roles/{role}/users/{user}: Alter Cluster
        DELETE /v1/roles/{role}/users/{user}: Alter Cluster
        GET /v1/teams: open
        GET /v1/teams/{team}: Describe Cluster
        PUT /v1/teams/{team}: Alter Cluster
        DELETE /v1/teams/{team}: Alter Cluster
        GET /v1/users: Describe Cluster
        PUT /v1/users/{user}: Alter Cluster
        DELETE /v1/users/{user}: Alter Cluster
        GET /v3/clusters/{cluster}/acls: Describe Cluster
        POST /v3/clusters/{cluster}/acls: Alter Cluster
        DELETE /v3/clusters/{cluster}/acls: Alter Cluster
        POST /v3/clusters/{cluster}/acls:batch: Alter Cluster
        POST /v3/clusters/{cluster}/topics/{topic}/records: Write Topic
        POST /v3/clusters/{cluster}/topics/{topic}/records:batch: Write Topic
        GET /: open
        POST /: open
        GET /brokers: Describe Cluster
        GET /topics: shown Describe Topic
        GET /topics/{topic}: Describe Topic
        POST /topics/{topic}: Write Topic
        GET /topics/{topic}/partitions: Describe Topic
        GET /topics/{topic}/partitions/{partition}: Describe Topic
        POST /topics/{topic}/partitions/{partition}: Write Topic
        GET /topics/{topic}/partitions/{partition}/offsets: Describe Topic
        POST /consumers/{group}: Read Group
        DELETE /consumers/{group}/instances/{instance}: Read Group
        POST /consumers/{group}/instances/{instance}/subscription: Read Group
        GET /consumers/{group}/instances/{instance}/subscription: Read Group
        DELETE /consumers/{group}/instances/{instance}/subscription: Read Group
        POST /consumers/{group}/instances/{instance}/assignments: Read Group
        GET /consumers/{group}/instances/{instance}/assignments: Read Group
        POST /consumers/{group}/instances/{instance}/positions: Read Group
        POST /consumers/{group}/instances/{instance}/positions/beginning: Read Group
        POST /consumers/{group}/instances/{instance}/positions/end: Read Group
        GET /consumers/{group}/instances/{instance}/records: Read Group
        POST /consumers/{group}/instances/{instance}/offsets: Read Group
        GET /consumers/{group}/instances/{instance}/offsets: Read Group
        GET /v1/znodes/{path}: open
        HEAD /v1/znodes/{path}: open
        POST /v1/znodes/{path}: AlterConfigs Cluster
        PUT /v1/znodes/{path}: AlterConfigs Topic
        DELETE /v1/znodes/{path}: AlterConfigs Cluster
        POST /v1/znodes:multi: Delete Topic
        POST /v1/tx: Write Topic
        POST /v1/topics: Create Topic
        GET /v1/topic-definitions: shown Describe Topic DescribeConfigs Topic
        POST /v1/topics/{topic}/records: Write Topic
        POST /v1/topics/{topic}/records:batch: Write Topic
        PUT /v1/groups/{group}/consumers/{instance}: Read Group Read Topic
        POST /v1/groups/{group}/consumers/{instance}/poll?wait_ms=0: Read Group
        POST /v1/groups/{group}/consumers/{instance}/commit: Read Group
        DELETE /v1/groups/{group}/consumers/{instance}: Read Group
        POST /v1/locks/{path}: open
        DELETE /v1/locks/{path}: open
        POST /v1/sessions: open
        GET /v1/sessions/{session}: open
        PUT /v1/sessions/{session}: open
        DELETE /v1/sessions/{session}: open
        GET /v1/topics/{topic}/records: Read Topic
        GET /v1/topics/{topic}/partitions/{partition}/records/{offset}: Read Topic
        GET /v1/topics/{topic}/partitions/{partition}/records/{offset}/value: Read Topic
        GET /v1/records:search?topic={topic}: Read Topic
        GET /v1/records:export?topic={topic}: Read Topic
        POST /v1/records:copy?topic={topic}&target={topic}: Read Topic Write Topic
        GET /v1/topics/{topic}/keys/{key}: Read Topic
        GET /v1/topics/{topic}/keys/{key}/history: Read Topic
        GET /v1/topics/{topic}/keys:preview?key=k: Read Topic
        PUT /v1/topics/{topic}/keys/{key}: Write Topic
        DELETE /v1/topics/{topic}/keys/{key}: Write Topic
        GET /v1/topics/{topic}/key-index: Describe Topic
        GET /v1/overview: open
        GET /v1/brokers: Describe Cluster
        GET /v1/series: Describe Cluster
        GET /v1/topics?filter={topic}: shown Describe Topic
        GET /v1/topics/{topic}: Describe Topic
        GET /v1/topics/{topic}/usage: Describe Topic
        GET /v1/diagnostics: Alter Cluster
        GET /v1/topics/{topic}/partitions: Describe Topic
        GET /v1/groups?filter={group}: shown Describe Group
        GET /v1/groups/{group}: Describe Group
        GET /v1/groups/{group}/members: Describe Group
        GET /v1/groups/{group}/lags: Describe Group
        GET /v1/groups/{group}/stuck: Describe Group
        POST /v1/groups/{group}/topics/{topic}/skip: Read Group Read Topic
        GET /v1/groups/{group}/topology: Describe Group
        GET /v1/groups/{group}/tasks: Describe Group
        GET /v1/groups/{group}/reset-plan: Describe Group
        GET /v1/queues?filter={group}: shown Describe Group
        GET /v1/queues/{group}: Describe Group
        GET /v1/queues/{group}/configs: DescribeConfigs Group
        PATCH /v1/queues/{group}/configs: AlterConfigs Group
        POST /v1/queues/{group}/configs:check: AlterConfigs Group
        POST /v1/queues/{group}/topics/{topic}/take: Read Group Read Topic
        POST /v1/queues/{group}/topics/{topic}/reset: Read Group Read Topic
        POST /v1/queues/{group}/complete: Read Group
        POST /v1/queues/{group}/retry: Read Group
        POST /v1/queues/{group}/reject: Read Group
        POST /v1/queues/{group}/renew: Read Group
        POST /v1/queues/{group}/redrive: Read Group
        POST /v1/queues: AlterConfigs Group Read Group Read Topic
        DELETE /v1/queues/{group}: Delete Group
        GET /v1/queues/{group}/workers: Describe Group
        GET /v1/queues/{group}/jobs: Describe Group
        POST /v1/queues/{group}/jobs/run: Read Group
        POST /v1/queues/{group}/jobs/purge: Delete Group
        GET /v1/queues/{group}/dead: Describe Group
        GET /v1/queues/{group}/jobs/count: Describe Group
        GET /v1/queues/{group}/dead/count: Describe Group
        POST /v1/queues/{group}/dead/purge: Delete Group
        POST /v1/queues/{group}/dead/redrive: Read Group
        POST /v1/login: open
        POST /v1/login/kerberos: open
        GET /v1/login/provider: open
        POST /v1/login/provider: open
        GET /v1/schemas: open
        GET /v1/schemas/version: open
        GET /v1/me: open
        GET /v1/quotas: DescribeConfigs Cluster
        PATCH /v1/quotas: AlterConfigs Cluster
        GET /v1/live?part=/v1/me: open
        GET /v1/sessions: Describe Cluster
        GET /v1/locks: Describe Cluster
        POST /v1/sessions/{session}/expire: Alter Cluster
        GET /v1/names?filter={topic}: shown Describe Topic
        GET /v1/tree/znode: open
        GET /v1/tree/children: open
        GET /v1/tree/search: open
        GET /v1/tree/watchers: Describe Cluster
        GET /v1/tree/subtree?path=/missing: open
        DELETE /v1/tree/subtree?path=/missing: open
        GET /v1/tree/permissions: open
        GET /v1/tree/history: open
        GET /v1/tree/data: open
        POST /v1/tree/restore?path=/config/topics/{topic}&version=0&zxid={zxid}: AlterConfigs Topic
        GET /v1/changes: Describe Cluster
        GET /v1/decisions: Describe Cluster
        GET /v1/explain/groups/{group}: Describe Group
        GET /v1/explain/topics/{topic}: Describe Topic
        GET /v1/explain/sessions/{session}: Describe Cluster
        GET /v1/explain/access: Describe Cluster
        GET /commands: Describe Cluster
        GET /commands/{command}: Describe Cluster
        GET /commands/stat_reset: Alter Cluster
        GET /commands/srst: Alter Cluster
        GET /commands/crst: Alter Cluster
        GET /commands/connection_stat_reset: Alter Cluster
        """;

    private const string Shown = "shown ";
    private const string SessionId = "{session}";

    public static string NameOf(string method, string path) => $"HTTP {method.ToUpperInvariant()} {path}";

    public IEnumerable<Operation> All() =>
        Table
            .Split('\n')
            .Select(line =>
            {
                int colon = line.LastIndexOf(": ", StringComparison.Ordinal);
                (string call, string needs) = (line[..colon], line[(colon + 2)..]);
                string[] words = call.Split(' ');
                bool isShown = needs.StartsWith(Shown, StringComparison.Ordinal);
                string[] right = (isShown ? needs[Shown.Length..] : needs).Split(' ');
                bool isOpen = needs == "open";
                return new Operation(
                    NameOf(words[0], words[1].Split('?')[0]),
                    isOpen || needs == "login"
                        ? []
                        :
                        [
                            .. right
                                .Chunk(2)
                                .Select(pair => new Right(Enum.Parse<AclOperation>(pair[0]), Enum.Parse<AclResourceType>(pair[1]))),
                        ],
                    (user, name) => CallAsync(words[0], words[1], user, name, isShown)
                )
                {
                    IsOpen = isOpen,
                };
            });

    /// <summary>The methods and paths that the silo has.</summary>
    public async Task<IReadOnlyList<string>> ListAsync()
    {
        using JsonDocument document = JsonDocument.Parse(
            await fixture.Silo.Http.GetStringAsync("/openapi/v1.json", TestContext.Current.CancellationToken)
        );
        return
        [
            .. document
                .RootElement.GetProperty("paths")
                .EnumerateObject()
                .SelectMany(path => path.Value.EnumerateObject().Select(operation => NameOf(operation.Name, path.Name))),
        ];
    }

    private async Task<Outcome> CallAsync(string method, string path, string? user, string name, bool isShown)
    {
        if (path.EndsWith("{zxid}", StringComparison.Ordinal))
        {
            using HttpClient reader = fixture.CreateHttp("admin");
            string znode = await reader.GetStringAsync($"/v1/znodes/config/topics/{name}", TestContext.Current.CancellationToken);
            path = path[..^"{zxid}".Length] + JsonElement.Parse(znode).GetProperty("stat").GetProperty("mzxid");
        }
        if (path.EndsWith("/tables", StringComparison.Ordinal))
        {
            await CreateTableAsync(name);
        }
        using var request = new HttpRequestMessage(new HttpMethod(method), Fill(method, path, name));
        if (user is not null)
        {
            request.Headers.Authorization = new AuthenticationHeaderValue(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{user}-secret"))
            );
        }
        if (path.Contains(SessionId, StringComparison.Ordinal))
        {
            await OpenSessionAsync(request);
        }
        if (method is not ("GET" or "HEAD"))
        {
            request.Content = new StringContent(BodyOf(path, name), Encoding.UTF8, "application/json");
        }
        // A client of its own, because a shared one would keep the login cookie.
        using HttpClient http = fixture.CreateHttp(user: null);
        // Read only the headers, because streams never end.
        using HttpResponseMessage response = await http.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            TestContext.Current.CancellationToken
        );
        if (fixture.IsClosed && response.Content.Headers.ContentType?.MediaType != "text/event-stream")
        {
            fixture.Shown.Add(await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        }
        if (response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
        {
            Assert.True(
                user is null == response.StatusCode is HttpStatusCode.Unauthorized,
                $"{method} {path} answers {user ?? "a client without a login"} with {response.StatusCode}."
            );
            return Outcome.Refused;
        }
        return
            !isShown
            || (await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)).Contains(
                $"\"{name}\"",
                StringComparison.Ordinal
            )
            ? Outcome.Allowed
            : Outcome.Refused;
    }

    public async Task CreateTableAsync(string topic)
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        using var body = new StringContent("""{"value":"append"}""", Encoding.UTF8, "application/json");
        string config = $"/v3/clusters/{fixture.ClusterId}/topics/{topic}/configs/streamcoord.table";
        using HttpClient admin = fixture.CreateHttp("admin");
        (await admin.PutAsync(config, body, stop)).EnsureSuccessStatusCode();
        await Poll.ForAsync(() => admin.GetStringAsync("/v1/tables", stop), list => list.Contains(topic, StringComparison.Ordinal));
    }

    // The client that opened a session may use it.
    private async Task OpenSessionAsync(HttpRequestMessage request)
    {
        using HttpClient http = fixture.CreateHttp(fixture.IsClosed ? "dave" : null);
        using HttpResponseMessage opened = await http.PostAsync("/v1/sessions", null, TestContext.Current.CancellationToken);
        using JsonDocument session = JsonDocument.Parse(await opened.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        request.RequestUri = new Uri(
            request.RequestUri!.OriginalString.Replace(
                SessionId,
                session.RootElement.GetProperty("id").GetString(),
                StringComparison.Ordinal
            ),
            UriKind.Relative
        );
        request.Headers.Add("X-Session-Password", session.RootElement.GetProperty("password").GetString());
    }

    private string Fill(string method, string path, string name) =>
        path.Replace("{cluster}", fixture.ClusterId, StringComparison.Ordinal)
            .Replace("{topic}", name, StringComparison.Ordinal)
            .Replace("{group}", name, StringComparison.Ordinal)
            .Replace("{partition}", "0", StringComparison.Ordinal)
            .Replace("{offset}", "0", StringComparison.Ordinal)
            .Replace("{namespace}", "default", StringComparison.Ordinal)
            .Replace("{table}", name, StringComparison.Ordinal)
            .Replace("{kind}/{file}", "data/file", StringComparison.Ordinal)
            .Replace("{key}", "k", StringComparison.Ordinal)
            .Replace("{broker}", "1", StringComparison.Ordinal)
            .Replace("{config}", "retention.ms", StringComparison.Ordinal)
            .Replace("{command}", "ruok", StringComparison.Ordinal)
            .Replace("{consumer}", "c", StringComparison.Ordinal)
            .Replace("{user}", "nobody", StringComparison.Ordinal)
            .Replace("{role}", "idler", StringComparison.Ordinal)
            .Replace("{team}", name, StringComparison.Ordinal)
            .Replace("{subscription}", name, StringComparison.Ordinal)
            .Replace("{token}", name, StringComparison.Ordinal)
            .Replace("{instance}", "i", StringComparison.Ordinal)
            .Replace(
                "{path}",
                method switch
                {
                    "POST" => $"zookeeper/quota/{name}",
                    "PUT" => $"config/topics/{name}",
                    "DELETE" => "config",
                    _ => "",
                },
                StringComparison.Ordinal
            );

    private static string BodyOf(string path, string name) =>
        path switch
        {
            "/v3/clusters/{cluster}/topics" => $$"""{"topic_name":"{{name}}"}""",
            "/v1/topics" => $$"""{"name":"{{name}}"}""",
            "/v1/groups/{group}/consumers/{instance}" => $$"""{"topics":["{{name}}"]}""",
            "/v1/tx" =>
                $$$"""{"records":[{"topic":"{{{name}}}","value":{"type":"STRING","data":"a"}}],"ops":[{"op":"check","path":"/"}]}""",
            "/v1/znodes:multi" => $$"""{"ops":[{"op":"create","path":"/admin/delete_topics/{{name}}"}]}""",
            "/v1/queues" =>
                $$$"""{"name":"{{{name}}}","topic":"{{{name}}}","configs":{"errors.deadletterqueue.topic.name":"{{{name}}}"}}""",
            "/v1/login" => """{"user":"dave","password":"dave-secret"}""",
            _ => "{}",
        };
}
