using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Avro.Generic;
using Confluent.Kafka;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Tables;

/// <summary>Reads tables with real engines, and compares them row by row with what a consumer of committed records gets.</summary>
[RunsIn(TestTier.Soak)]
public sealed partial class ReaderTests
{
    internal static readonly string Cache = Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
        ".cache/streamcoord"
    );

    private const int LeastId = 5;
    private const string Count = """,{"name":"count","type":"int"}""";

    private static readonly string[] Topics = ["Orders.eu", "customers"];

    // The second widens two columns, and adds a field inside a list.
    private readonly string[] _schemas = [SchemaOf("int", 9, ""), SchemaOf("long", 24, Count)];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ThePage_Works()
    {
        await using Site site = await TableSite.StartAsync();
        string page = await File.ReadAllTextAsync(RepositoryFiles.PathOf("docs/tables.md"), Stop);

        // The readers' default for files is AWS.
        string address =
            $$"""{{site.Server.HttpAddress}}iceberg", **{"s3.endpoint": "{{site.Server.HttpAddress}}", """
            + """ "s3.access-key-id": "streamcoord", "s3.secret-access-key": "unused"}""";
        Assert.Equal(11, Step().Count(page));
        foreach (GroupCollection step in Step().Matches(page).Select(match => match.Groups))
        {
            string printed = step["python"].Success
                ? await RunPythonAsync("-c", step["python"].Value.Replace("http://localhost:8080/iceberg\"", address))
                : await site.RunAsync(step["tool"].Value, step["input"].Value.Replace("\\n", "\n"));
            Assert.Contains(step["python"].Success ? "['home', 'cart']\n2\n" : step["shown"].Value, printed);
        }
    }

    [Theory]
    [InlineData("pyiceberg")]
    [InlineData("polars")]
    public async Task PythonsReaders_GetTheCommittedRecords_WithALogin(string reader)
    {
        // Polars cannot read the files from before a decimal was widened.
        _schemas[1] = reader == "polars" ? SchemaOf("long", 9, Count) : _schemas[1];
        await using Site site = await TableSite.StartAsync(null, ("Kafka:SaslUsers", "reader:secret"));
        await FillAsync(site);

        foreach (string topic in Topics)
        {
            await site.RunAsync($"acls add --principal reader --operation read --topic {topic}");
            await CompareAsync(site, topic, reader, $"{site.Server.HttpAddress}".TrimEnd('/'));
        }
    }

    [Fact]
    public async Task Trino_GetsTheCommittedRecords()
    {
        await using Site site = await TableSite.StartAsync();
        await using var trino = new TrinoServer(site.Server.HttpAddress);
        await FillAsync(site);
        await trino.AwaitStartAsync();

        foreach (string topic in Topics)
        {
            await CompareAsync(site, topic, "trino", trino.Address);
        }
    }

    private static string SchemaOf(string id, int digits, string moreOfLine) =>
        $$$"""
            {"type":"record","name":"Order","fields":[{"name":"id","type":"{{{id}}}"},{"name":"name","type":["null","string"]},
            {"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":{{{digits}}},"scale":2}},
            {"name":"lines","type":{"type":"array","items":{"type":"record","name":"Line",
            "fields":[{"name":"sku","type":"string"}{{{moreOfLine}}}]}}
            }]}
            """;

    internal static async Task<string> RunPythonAsync(params string[] arguments)
    {
        string python = Path.Combine(Cache, "iceberg/bin/python");
        Assert.SkipUnless(File.Exists(python), "Install micromamba and run tests/install.sh --soak.");
        var start = new ProcessStartInfo(python, arguments)
        {
            Environment = { ["AWS_EC2_METADATA_DISABLED"] = "true", ["PYTHONUTF8"] = "1" },
        };
        return (await Tool.RunProcessAsync(start, Stop)).Done().Out;
    }

    // Each round is a transaction and a commit of the tables, so that files are merged and rows are replaced in several of them.
    private async Task FillAsync(Site site)
    {
        var random = new Random(TestSeed.Next());
        await site.RunAsync($"topics create {Topics[0]} --partitions 3 -c streamcoord.table=append");
        await site.RunAsync($"topics create {Topics[1]} --partitions 3 -c streamcoord.table=upsert -c cleanup.policy=compact");
        using HttpClient http = site.Http();
        (await http.PutAsJsonAsync("/config", new { compatibility = "NONE" }, Stop)).EnsureSuccessStatusCode();
        using IProducer<string, byte[]?> producer = new ProducerBuilder<string, byte[]?>(
            new ProducerConfig { BootstrapServers = site.Kafka, TransactionalId = "filler" }
        ).Build();
        producer.InitTransactions(RealTime.Limit(seconds: 60));
        for (int round = 0; round < 18; round++)
        {
            int version = round < 16 ? 0 : 1;
            producer.BeginTransaction();
            foreach (string topic in Topics)
            {
                (
                    await http.PostAsJsonAsync($"/subjects/{topic}-value/versions", new { schema = _schemas[version] }, Stop)
                ).EnsureSuccessStatusCode();
                for (int i = 0; i < 20; i++)
                {
                    producer.Produce(
                        topic,
                        new() { Key = $"k{random.Next(120)}", Value = random.Next(10) == 0 ? null : Encode(version, random) }
                    );
                }
            }
            producer.Flush(Stop);
            (round % 4 == 2 ? producer.AbortTransaction : (Action)producer.CommitTransaction)();
            await (round < 17 ? Task.WhenAll(Topics.Select(topic => site.LoadAsync(topic))) : Task.CompletedTask);
        }
    }

    private static byte[] Encode(int version, Random random)
    {
        using var value = new MemoryStream();
        value.Write([0, 0, 0, 0, (byte)(version + 1)]);
        var avro = new Avro.IO.BinaryEncoder(value);
        avro.WriteLong(random.Next(100) + ((long)version << 40));
        bool hasName = random.Next(2) == 0;
        avro.WriteUnionIndex(hasName ? 1 : 0);
        Array.ForEach<string>(hasName ? [$"😀{random.Next(10)}"] : [], avro.WriteString);
        avro.WriteBytes(new System.Numerics.BigInteger(random.Next(-99_999, 99_999)).ToByteArray(isBigEndian: true));
        for (int line = random.Next(3); line > 0; line--)
        {
            avro.WriteLong(1);
            avro.WriteString($"s{random.Next(10)}");
            Array.ForEach<int>(version == 0 ? [] : [line], avro.WriteInt);
        }
        avro.WriteLong(0);
        return value.ToArray();
    }

    private async Task CompareAsync(Site site, string topic, string reader, string address)
    {
        string script = RepositoryFiles.PathOf("tests/StreamCoord.Cli.Tests/Tables/readers.py");
        string table = await RunPythonAsync(script, reader, address, reader == "trino" ? topic.Replace('.', '_') : topic, $"{LeastId}");

        IEnumerable<ConsumeResult<string, byte[]?>> records = Consume(site, topic);
        string[] expected =
        [
            .. from record in topic == Topics[0] ? records : records.GroupBy(each => each.Message.Key, (_, same) => same.Last())
            where record.Message.Value is not null
            let order = Decode(record.Message.Value!)
            where Convert.ToInt64(order["id"], CultureInfo.InvariantCulture) >= LeastId
            orderby record.Partition.Value, record.Offset.Value
            select $"{record.Partition.Value} {record.Offset.Value} {record.Message.Key} {order["id"]} {order["name"] ?? "-"} "
                + $"{(decimal)(Avro.AvroDecimal)order["price"]:0.00} "
                + string.Join(',', ((object[])order["lines"]).Select(line => ((GenericRecord)line)["sku"])),
        ];
        Assert.True(expected.Length > 50);
        Assert.Equal(expected, table.Split('\n')[..^1]);
    }

    private GenericRecord Decode(byte[] value)
    {
        var schema = Avro.Schema.Parse(_schemas[value[4] - 1]);
        return new GenericDatumReader<GenericRecord>(schema, schema).Read(null!, new Avro.IO.BinaryDecoder(new MemoryStream(value[5..])));
    }

    private static List<ConsumeResult<string, byte[]?>> Consume(Site site, string topic)
    {
        using IConsumer<string, byte[]?> consumer = new ConsumerBuilder<string, byte[]?>(
            new ConsumerConfig
            {
                BootstrapServers = site.Kafka,
                GroupId = "check",
                EnablePartitionEof = true,
                IsolationLevel = IsolationLevel.ReadCommitted,
            }
        ).Build();
        consumer.Assign(
            Enumerable.Range(0, 3).Select(partition => new TopicPartitionOffset(topic, partition, Confluent.Kafka.Offset.Beginning))
        );
        List<ConsumeResult<string, byte[]?>> read = [];
        while (read.Count(each => each.IsPartitionEOF) < 3)
        {
            read.Add(consumer.Consume(RealTime.Limit(seconds: 60)));
        }
        return read.FindAll(each => !each.IsPartitionEOF);
    }

    [GeneratedRegex(
        @"^    (printf '(?<input>[^']*)' \| )?streamcoord (?<tool>[^#\n]+)(# shows (?<shown>.+))?|^```python\n(?<python>[^`]+)",
        RegexOptions.Multiline
    )]
    private static partial Regex Step();
}
