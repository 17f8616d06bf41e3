using System.Diagnostics;
using System.Text;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Security;

/// <summary>
/// Produces to a topic that one ACL opens to its user, and to one with ACLs for 100 roles, in alternating pairs. Each request has one
/// record, so that authorization has its largest share.
/// </summary>
internal static class RoleLoad
{
    private const int Roles = 100;
    private const int Pairs = 160;
    private const int InFlight = 100;

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var data = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(
            data.Path,
            "--StreamCoord:Kafka:Security=SaslPlaintext",
            "--StreamCoord:Kafka:SaslUsers=admin:admin,direct:direct,all:all,last:last",
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Authorization:SuperUsers=User:admin",
            "--StreamCoord:Authorization:AllowIfNoAcl=false"
        );
        await PrepareAsync(silo);
        using KafkaLink direct = LogIn(silo, "direct");
        byte[] batch = ProduceFrame.Batch();
        (ProduceFrame byUser, ProduceFrame byRole) = (new("by-user", batch), new("by-role", batch));
        foreach ((string user, string has) in ((string, string)[])[("all", "all of them"), ("last", "only the last")])
        {
            using KafkaLink link = LogIn(silo, user);
            double[] ratios =
            [
                .. Enumerable
                    .Range(0, Pairs + Pairs / 2)
                    .Select(pair =>
                        pair % 2 == 0
                            ? Measure(link, byRole) / Measure(direct, byUser)
                            : 1 / (Measure(direct, byUser) / Measure(link, byRole))
                    )
                    .Skip(Pairs / 2)
                    .Order(),
            ];
            Console.WriteLine(
                $"{Roles} roles, the user has {has}: requests per second ÷ those without roles {ratios[Pairs / 2]:N3} "
                    + $"(quartiles {ratios[Pairs / 4]:N2}–{ratios[3 * Pairs / 4]:N2})"
            );
        }
        await silo.StopAsync();
    }

    private static async Task PrepareAsync(SiloProcess silo)
    {
        using KafkaLink admin = LogIn(silo, "admin");
        admin.EnsureReadyTopic("by-user");
        admin.EnsureReadyTopic("by-role");
        AllowWrite(admin, "User:direct", "by-user");
        silo.Http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("admin:admin"u8));
        string[] roles = [.. Enumerable.Range(0, Roles).Select(number => $"team-{number:D3}")];
        foreach (string role in roles)
        {
            AllowWrite(admin, Role.Prefix + role, "by-role");
            await AssignAsync(role, "all");
        }
        await AssignAsync(roles[^1], "last");

        async Task AssignAsync(string role, string user)
        {
            using HttpResponseMessage response = await silo.Http.PutAsync($"/v1/roles/{role}/users/{user}", null);
            response.EnsureSuccessStatusCode();
        }
    }

    private static void AllowWrite(KafkaLink admin, string principal, string topic)
    {
        var acl = new CreateAclsRequest.AclCreation
        {
            ResourceType = (sbyte)AclResourceType.Topic,
            ResourceName = topic,
            ResourcePatternType = (sbyte)AclPatternType.Literal,
            Principal = principal,
            Host = "*",
            Operation = (sbyte)AclOperation.Write,
            PermissionType = (sbyte)AclEffect.Allow,
        };
        KafkaRequests.Check(
            "CreateAcls",
            admin.Ask<CreateAclsRequest, CreateAclsResponse>(new() { Creations = [acl] }, 1).Results[0].ErrorCode
        );
    }

    private static KafkaLink LogIn(SiloProcess silo, string user)
    {
        var link = new KafkaLink(silo.Kafka);
        link.ChooseMechanism("PLAIN");
        link.Authenticate(Encoding.UTF8.GetBytes($"\0{user}\0{user}"));
        return link;
    }

    // Short, so that both halves of a pair find the machine in the same state.
    private static double Measure(KafkaLink link, ProduceFrame frame)
    {
        var watch = Stopwatch.StartNew();
        return link.Produce(frame, InFlight, Limit.FromNow(TimeSpan.FromMilliseconds(25))).Count / watch.Elapsed.TotalSeconds;
    }
}
