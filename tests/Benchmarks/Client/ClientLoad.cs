using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Benchmarks.Grains;
using StreamCoord.Client;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Client;

/// <summary>
/// Produces durable 100-byte records through the client library, then consumes them all. Runs either as an Orleans client of a silo process
/// or inside an in-process silo.
/// </summary>
internal static class ClientLoad
{
    private const string Topic = "bench";
    private const int Partitions = 4;
    private const int ValueBytes = 100;
    private const int WarmUp = 500_000;
    private const int Counted = 4_000_000;
    private const int Rounds = 3;

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        using IHost host = await ClientHost.StartAsync(directory.Path);
        await MeasureAsync("outside", host.Client());
        await host.StopAsync();
    }

    public static Task RunInsideAsync(string directory) =>
        InProcessSilo.RunAsync(directory, services =>
            MeasureAsync("inside", new StreamCoordClient(services.GetRequiredService<IGrainFactory>()))
        );

    private static async Task MeasureAsync(string where, StreamCoordClient client)
    {
        await client.Topics.CreateAsync(Topic, Partitions);
        await using Producer producer = client.CreateProducer();
        await ProduceAsync(producer, WarmUp);
        for (int round = 0; round < Rounds; round++)
        {
            TimeSpan before = ProcessorTime;
            double seconds = await ProduceAsync(producer, Counted);
            Console.WriteLine(
                $"{where}: produce {ValueBytes} B, durable: "
                    + $"{Counted / seconds:N0} records/s, {NanosecondsEach(before):N0} ns of CPU time per record in this process"
            );
        }
        for (int round = 0; round < Rounds; round++)
        {
            foreach (bool byBatch in (bool[])[false, true])
            {
                TimeSpan before = ProcessorTime;
                double rate = await ConsumeAsync(client, Counted, byBatch);
                Console.WriteLine(
                    $"{where}: consume {(byBatch ? "by batch" : "record by record")}: "
                        + $"{rate:N0} records/s, {NanosecondsEach(before):N0} ns per record"
                );
            }
        }
    }

    // Unlike throughput, CPU time is barely affected by other processes.
    private static TimeSpan ProcessorTime => Environment.CpuUsage.TotalTime;

    private static double NanosecondsEach(TimeSpan before) => (ProcessorTime - before).TotalNanoseconds / Counted;

    private static async Task<double> ProduceAsync(Producer producer, int count)
    {
        var record = new OutgoingRecord { Value = new byte[ValueBytes] };
        Delivery last = default;
        Stopwatch watch = Stopwatch.StartNew();
        for (int i = 0; i < count; i++)
        {
            ValueTask<Delivery> send = producer.SendAsync(Topic, record);
            last = send.IsCompletedSuccessfully ? await send : await send.AsTask();
        }
        await producer.FlushAsync();
        double seconds = watch.Elapsed.TotalSeconds;
        await last.WaitAsync();
        return seconds;
    }

    private static async Task<double> ConsumeAsync(StreamCoordClient client, int count, bool byBatch)
    {
        await using Consumer consumer = client.CreateConsumer(
            new ConsumerOptions
            {
                Partitions = [.. Enumerable.Range(0, Partitions).Select(partition => new TopicPartition(Topic, partition))],
                OffsetReset = OffsetReset.Earliest,
            }
        );
        Stopwatch watch = Stopwatch.StartNew();
        long bytes = 0;
        int read = 0;
        if (byBatch)
        {
            await foreach (ConsumedBatch batch in consumer.ReadBatchesAsync())
            {
                foreach (ConsumedRecord record in batch)
                {
                    (bytes, read) = (bytes + record.Value!.Value.Length, read + 1);
                }
                if (read >= count)
                {
                    break;
                }
            }
        }
        else
        {
            await foreach (ConsumedRecord record in consumer.ReadAsync())
            {
                bytes += record.Value!.Value.Length;
                if (++read >= count)
                {
                    break;
                }
            }
        }
        return bytes == (long)read * ValueBytes
            ? read / watch.Elapsed.TotalSeconds
            : throw new InvalidOperationException("A record has an unexpected size.");
    }
}
