using System.Net;
using StreamCoord.Cluster.Tests.Faults;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Cluster.Tests;

/// <summary>
/// Node 3 fails, the other two continue, and the power fails. Node 1 then returns as an older copy, so that only node 2 has everything.
/// </summary>
[Store(StoreKind.Quorum)]
public sealed class StaleCopyTests(PostgreSqlServer server)
{
    [Fact]
    public Task TwoStaleSilos_WaitForTheThird_AndLoseNothing() =>
        RunAsync(async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "stale", TestSeed.Next());
            using var snapshot = DiskSnapshot.Take(cluster.Node(1));
            // A copy that is less than a second older than node 3 leaves no sign.
            long since = TimeProvider.System.GetTimestamp();
            while (TimeProvider.System.GetElapsedTime(since) < TimeSpan.FromSeconds(2))
            {
                await traffic.AwaitProgressAsync();
            }
            await cluster.Node(3).KillAsync();
            await traffic.AwaitProgressAsync();
            await cluster.KillAllAsync();

            snapshot.Restore();
            cluster.Node(1).Start();
            cluster.Node(3).Start();
            await RollBackTests.AwaitLogAsync(cluster.Node(1), "Waiting for node 2, which may have the only copy");
            await RollBackTests.AwaitLogAsync(cluster.Node(3), "Waiting for node 2, which may have the only copy");
            cluster.Node(2).Start();

            await cluster.AwaitWholeAsync();
            await traffic.AwaitProgressAsync();
            await traffic.CheckAsync();
            await traffic.CheckDisksAsync();
        });

    [Fact]
    public Task ARecovery_KeepsTheChosenHistory_AndSavesTheOther() =>
        RunAsync(async cluster =>
        {
            string topicId = await cluster.CreateTopicAsync("forked", 1);
            string idle = await cluster.CreateTopicAsync("idle", 1);
            await WriteAsync(cluster, "shared");
            await cluster.KillAllAsync();
            // Copies of the same instant leave no sign.
            using DiskSnapshot first = DiskSnapshot.Take(cluster.Node(1)),
                third = DiskSnapshot.Take(cluster.Node(3));
            cluster.StartAll();
            await cluster.AwaitWholeAsync();
            await WriteAsync(cluster, "kept");
            await cluster.CreateTopicAsync("late", 1);
            await cluster.SendUntilAsync(HttpMethod.Put, "/v1/topics/late/records:import", "kept", HttpStatusCode.OK);
            await cluster.KillAllAsync();
            await cluster.Quorum.LeaveAsync();
            first.Restore();
            third.Restore();
            cluster.Node(1).Start();
            cluster.Node(3).Start();
            await TestCluster.AwaitAnswerAsync(cluster.Node(1), "/health/ready", "ready");
            await WriteAsync(cluster, "given-up");
            await cluster.SendUntilAsync(HttpMethod.Put, "/v1/topics/idle/records:import", "given-up", HttpStatusCode.OK);
            Assert.Contains("two histories", await cluster.Node(2).StartRefusedAsync(), StringComparison.Ordinal);
            await Task.WhenAll(cluster.Nodes.Select(node => node.TerminateAsync()));

            await RecoverTool.RunAsync("--data", cluster.Node(2).DataDirectory);
            // The other two would continue their quorum if they started first.
            cluster.Node(2).Start();
            await Poll.UntilAsync(() => cluster.Node(2).Output.Contains("table is being recovered", StringComparison.Ordinal));
            cluster.StartAll();
            await cluster.AwaitWholeAsync();

            Assert.Matches(
                @"two histories.* That of node 2 is kept, with \d+ records.* That of node 1 and 3 is given up",
                cluster.Node(2).Output
            );
            HttpAnswer read = await cluster.SendUntilAsync(
                HttpMethod.Get,
                "/v1/topics/forked/partitions/0/records?offset=0",
                null,
                HttpStatusCode.OK
            );
            Assert.Matches("shared.*kept", read.Body);
            Assert.DoesNotContain("given-up", read.Body, StringComparison.Ordinal);
            await cluster.SendUntilAsync(HttpMethod.Get, "/v1/znodes/kept", null, HttpStatusCode.OK);
            await TestCluster.AwaitAnswerAsync(cluster.Node(3), "/v1/topics/late/partitions/0/records", "kept");
            // Nobody writes there, so no new record pushes them out.
            Assert.Single(Directory.GetFiles(Path.Combine(cluster.Node(3).DataDirectory, "discarded"), $"*.{idle}.0.*.log"));
            await TestCluster.AwaitAnswerAsync(cluster.Node(3), "/health/problems", "has saved records that a recovery");
            string saved = Assert.Single(
                Directory.GetFiles(Path.Combine(cluster.Node(3).DataDirectory, "discarded"), $"*.{topicId}.0.*.log")
            );
            Assert.Contains("given-up", await File.ReadAllTextAsync(saved), StringComparison.Ordinal);
        });

    [Fact]
    public Task ASiloThatARecoveryLeftOut_SavesWhatOnlyItHad() =>
        RunAsync(async cluster =>
        {
            string forked = await cluster.CreateTopicAsync("forked", 1);
            await WriteAsync(cluster, "shared");
            using DiskSnapshot first = DiskSnapshot.Take(cluster.Node(1)),
                third = DiskSnapshot.Take(cluster.Node(3));
            await WriteAsync(cluster, "given-up");
            string late = await cluster.CreateTopicAsync("late", 1);
            await cluster.SendUntilAsync(HttpMethod.Put, "/v1/topics/late/records:import", "given-up", HttpStatusCode.OK);
            await Task.WhenAll(cluster.Nodes.Select(node => node.TerminateAsync()));
            await cluster.Quorum.LeaveAsync();
            first.Restore();
            third.Restore();

            await RecoverTool.RunAsync("--data", cluster.Node(1).DataDirectory, "--without", "2");
            cluster.Node(1).Start();
            cluster.Node(3).Start();
            await WriteAsync(cluster, "kept");
            cluster.Node(2).Start();
            await cluster.AwaitWholeAsync();

            foreach (string topicId in (string[])[forked, late])
            {
                string saved = Assert.Single(
                    Directory.GetFiles(Path.Combine(cluster.Node(2).DataDirectory, "discarded"), $"*.{topicId}.0.*.log")
                );
                Assert.Contains("given-up", await File.ReadAllTextAsync(saved), StringComparison.Ordinal);
            }
            Assert.False(Directory.Exists(Path.Combine(cluster.Node(2).DataDirectory, "logs", late, "0")));
        });

    [Fact]
    public Task ARecovery_FromASiloThatWasOutOfSync_KeepsEveryPartition_AndTheGroupsOffsets() =>
        RunAsync(async cluster =>
        {
            const string Offsets = """{"offsets":[{"topic":"forked","partition":0,"offset":1}]}""";
            string[] groups = ["billing", "shipping", "audit"];
            await cluster.CreateTopicAsync("forked", 1);
            await WriteAsync(cluster, "shared");
            foreach (string group in groups)
            {
                await cluster.SendUntilAsync(HttpMethod.Post, $"/v1/groups/{group}/offsets", Offsets, HttpStatusCode.NoContent);
            }
            await cluster.SendUntilAsync(
                HttpMethod.Post,
                $"{await cluster.FindClusterPathAsync()}/topics",
                """{"topic_name":"single","partitions_count":6,"replication_factor":1}""",
                HttpStatusCode.Created
            );
            await cluster.AwaitWholeAsync();
            int partitionCount = (await cluster.ReadRowsAsync()).Count;
            await cluster.Node(1).TerminateAsync();
            await cluster.KillAllAsync();
            cluster.Node(2).Wipe();
            cluster.Node(3).Wipe();

            await new MajorityLoss(cluster, cluster.Node(1)).RecoverAsync();

            Assert.Equal(partitionCount, (await cluster.ReadRowsAsync()).Count);
            foreach (string group in groups)
            {
                await TestCluster.AwaitAnswerAsync(cluster.Node(1), $"/v1/groups/{group}/lags", "forked");
            }
            for (int partition = 0; partition < 6; partition++)
            {
                await cluster.SendUntilAsync(
                    HttpMethod.Put,
                    $"/v1/topics/single/records:import?partition={partition}",
                    "a",
                    HttpStatusCode.OK
                );
            }
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task ARequestThatTheOtherSilosHaveOutlived_GivesUpNothing(bool namesThemLost) =>
        RunAsync(async cluster =>
        {
            await cluster.CreateTopicAsync("forked", 1);
            await WriteAsync(cluster, "shared");
            await cluster.KillAllAsync();
            await cluster.Quorum.LeaveAsync();
            string[] without = namesThemLost ? ["--without", "1", "3"] : [];
            await RecoverTool.RunAsync(["--data", cluster.Node(2).DataDirectory, .. without]);
            cluster.Node(1).Start();
            cluster.Node(3).Start();
            await WriteAsync(cluster, "since");
            await cluster.KillAllAsync();

            cluster.Node(2).Start();
            if (namesThemLost)
            {
                await Poll.UntilAsync(() => cluster.Node(2).Output.Contains("table was recovered", StringComparison.Ordinal));
                Assert.Contains("two histories", await cluster.Node(1).StartRefusedAsync(), StringComparison.Ordinal);
                await cluster.Node(2).KillAsync();
                cluster.Node(2).Wipe();
            }
            else
            {
                await Poll.UntilAsync(() => cluster.Node(2).Output.Contains("table is being recovered", StringComparison.Ordinal));
            }
            cluster.StartAll();
            // The tests' observer cannot join the same quorum twice.
            await Task.WhenAll(cluster.Nodes.Select(TestCluster.AwaitInSyncAsync));

            Assert.True(namesThemLost || cluster.Node(2).Output.Contains("recovery was canceled", StringComparison.Ordinal));
            Assert.DoesNotContain(cluster.Nodes, node => Directory.Exists(Path.Combine(node.DataDirectory, "discarded")));
            await TestCluster.AwaitAnswerAsync(cluster.Node(2), "/v1/topics/forked/partitions/0/records?offset=0", "since");
        });

    [Fact]
    public Task ARecovery_EndsTheSessions() =>
        RunAsync(async cluster =>
        {
            HttpAnswer opened = await cluster.SendUntilAsync(
                HttpMethod.Post,
                "/v1/sessions",
                """{"timeout_ms":40000}""",
                HttpStatusCode.Created
            );
            (string route, string? password) = (
                $"/v1/sessions/{opened.Json.GetProperty("id")}",
                opened.Json.GetProperty("password").GetString()
            );
            var loss = new MajorityLoss(cluster, cluster.Node(1));
            await loss.LoseAsync();
            await cluster.Node(1).KillAsync();

            await loss.RecoverAsync();

            HttpAnswer? resumed = await TestCluster.SendAsync(cluster.Node(1), HttpMethod.Put, route, password: password);
            Assert.True(resumed?.Status is HttpStatusCode.NotFound or HttpStatusCode.Gone, $"{resumed}");
        });

    private static async Task WriteAsync(TestCluster cluster, string text)
    {
        await cluster.SendUntilAsync(HttpMethod.Put, "/v1/topics/forked/records:import", text, HttpStatusCode.OK);
        await cluster.SendUntilAsync(HttpMethod.Post, $"/v1/znodes/{text}", "", HttpStatusCode.Created, HttpStatusCode.Conflict);
    }

    private async Task RunAsync(Func<TestCluster, Task> test)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(server, StoreKind.Quorum);
        try
        {
            await test(cluster);
        }
        catch
        {
            cluster.PrintLogs();
            throw;
        }
    }
}
