using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>Uses a delegation token as Spark does: one client creates and renews it, and another logs in with it.</summary>
public sealed class JavaTokenTests(KafkaPrograms kafka) : NeedsKafka
{
    [Fact]
    public async Task TheTool_ManagesAToken_WithWhichAClientLogsIn()
    {
        using var directory = new TemporaryDirectory();
        await using ITestSilo silo = await InProcessSilo.StartAsync(
            directory.Combine("data"),
            "--StreamCoord:Kafka:Security=SaslPlaintext",
            "--StreamCoord:Kafka:SaslUsers=driver:secret",
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Authorization:SuperUsers=User:driver",
            "--StreamCoord:Authorization:AllowIfNoAcl=false"
        );
        string tokens = $"kafka-delegation-tokens {await LoginAsync("driver", "secret", isToken: false)}";

        string[] created = await kafka.ToolAsync(silo.Kafka, $"{tokens} --create --max-life-time-period -1 --renewer-principal User:yarn");
        string[] row = created[^1].Split(' ');
        (string id, string hmac) = (row[0], row[1]);
        string topics = $"kafka-topics {await LoginAsync(id, hmac, isToken: true)}";

        Assert.Contains("Created topic orders.", await kafka.ToolAsync(silo.Kafka, $"{topics} --create --topic orders"));
        await kafka.ToolAsync(silo.Kafka, $"{tokens} --renew --renew-time-period -1 --hmac {hmac}");
        Assert.Contains(
            $"{id} {hmac} User:driver User:driver [User:yarn]",
            FirstWords(5, await kafka.ToolAsync(silo.Kafka, $"{tokens} --describe --owner-principal User:driver"))
        );

        await kafka.ToolAsync(silo.Kafka, $"{tokens} --expire --expiry-time-period -1 --hmac {hmac}");

        Exception refusal = await Assert.ThrowsAnyAsync<Exception>(() => kafka.ToolAsync(silo.Kafka, $"{topics} --list"));
        Assert.Contains("The delegation token does not exist", refusal.Message, StringComparison.Ordinal);

        async Task<string> LoginAsync(string user, string password, bool isToken)
        {
            string path = directory.Combine($"{user}.properties");
            string properties = $"""
                security.protocol=SASL_PLAINTEXT
                sasl.mechanism=SCRAM-SHA-512
                sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
                    username="{user}" password="{password}" {(isToken ? "tokenauth=\"true\"" : "")};
                """;
            await File.WriteAllTextAsync(path, properties, TestContext.Current.CancellationToken);
            return $"--command-config {path}";
        }
    }
}
