using StreamCoord.Client.Discovery;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Client.Tests.Discovery;

/// <summary>Instances registered by this library and by Curator discover each other.</summary>
public sealed class ServiceDiscoveryTests(OutsideFixture outside)
{
    // Keeps an instance registered until it has seen the C# instance and all its properties.
    private const string Java = """
        import java.util.*;
        import org.apache.curator.framework.*;
        import org.apache.curator.retry.*;
        import org.apache.curator.x.discovery.*;

        class Discovery {
            public static void main(String[] arguments) throws Exception {
                CuratorFramework client = CuratorFrameworkFactory.newClient(arguments[0], new ExponentialBackoffRetry(100, 10));
                client.start();
                ServiceInstance<Object> own = ServiceInstance.<Object>builder().name("mail").id("java").address("10.0.0.2")
                    .port(25).payload(new HashMap<>(Map.of("zone", "b"))).build();
                ServiceDiscovery<Object> discovery = ServiceDiscoveryBuilder.builder(Object.class).client(client)
                    .basePath(arguments[1]).thisInstance(own).build();
                discovery.start();
                ServiceInstance<Object> other = null;
                while ((other = discovery.queryForInstance("mail", "csharp")) == null) {
                    Thread.sleep(20);
                }
                if (!other.getAddress().equals("10.0.0.1") || other.getPort() != 2525 || !other.isEnabled()
                    || !Map.of("zone", "a").equals(other.getPayload())) {
                    System.err.println(other);
                    System.exit(1);
                }
                discovery.close();
                client.close();
            }
        }
        """;

    private static readonly string ClassPath = string.Join(
        ':',
        new[]
        {
            "curator-framework",
            "curator-client",
            "curator-recipes",
            "curator-x-discovery",
            "zookeeper",
            "zookeeper-jute",
            "guava",
            "jackson-databind",
            "jackson-core",
            "jackson-annotations",
            "slf4j-simple",
        }.Select(name => $"/usr/share/java/{name}.jar")
    );

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task CuratorAndCSharp_FindEachOther()
    {
        Prerequisite.Program("javac");
        Prerequisite.Find("Curator", "/usr/share/java/curator-x-discovery.jar");
        using var directory = new TemporaryDirectory();
        string path = $"/{outside.NewName()}";
        await File.WriteAllTextAsync(directory.Combine("Discovery.java"), Java, Stop);
        var discovery = new ServiceDiscovery(outside.Client, path);
        await using ServiceFinder mails = await discovery.FindAsync("mail", cancellationToken: Stop);
        Assert.Null(mails.Pick());

        Task java = SystemTool.RunAsync(
            "java",
            "-XX:TieredStopAtLevel=1",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
            "-cp",
            ClassPath,
            directory.Combine("Discovery.java"),
            outside.Silo.ZooKeeper,
            path
        );
        await Task.WhenAny(java, Poll.UntilAsync(() => mails.Instances.Count == 1));
        ServiceInstance found = Assert.Single(mails.Instances);
        Assert.Equal(("java", "10.0.0.2", 25, "b", true), (found.Id, found.Address, found.Port, found.Metadata["zone"], found.IsEnabled));
        Assert.True(found.RegisteredMs > 0);

        await using ServiceRegistration own = await discovery.RegisterAsync(
            new ServiceInstance("mail", "10.0.0.1", 2525)
            {
                Id = "csharp",
                Metadata = new Dictionary<string, string> { ["zone"] = "a" },
            },
            Stop
        );
        await java;

        await Poll.UntilAsync(() => mails.Instances is [{ Id: "csharp" }]);
        Assert.Equal(own.Instance.Id, mails.Pick()?.Id);
    }

    [Fact]
    public async Task InstanceThatWantsNoCalls_IsNotPicked()
    {
        var discovery = new ServiceDiscovery(outside.Client, $"/{outside.NewName()}");
        await using ServiceRegistration one = await discovery.RegisterAsync(new ServiceInstance("mail", "a"), Stop);
        await using ServiceRegistration other = await discovery.RegisterAsync(new ServiceInstance("mail", "b"), Stop);
        await using ServiceFinder mails = await discovery.FindAsync("mail", cancellationToken: Stop);

        await one.UpdateAsync(one.Instance with { IsEnabled = false }, Stop);

        await Poll.UntilAsync(() => mails.Instances.Any(instance => !instance.IsEnabled));
        Assert.All(Enumerable.Range(0, 4), _ => Assert.Equal("b", mails.Pick()?.Address));
        await Assert.ThrowsAsync<ArgumentException>(() => one.UpdateAsync(other.Instance, Stop));
        await Assert.ThrowsAsync<ZNodeException>(() => discovery.RegisterAsync(new ServiceInstance("", "a"), Stop));
    }
}
