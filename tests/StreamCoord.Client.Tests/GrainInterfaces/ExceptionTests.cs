using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using StreamCoord.Partitions;
using StreamCoord.ZNodes;

namespace StreamCoord.Client.Tests.GrainInterfaces;

/// <summary>An app's grain can let the library's exceptions through to its caller.</summary>
public sealed class ExceptionTests
{
    [Fact]
    public void EveryException_KeepsItsTypeAndFields_OnItsWayThroughOrleans()
    {
        var partition = new TopicPartition("orders", 2);
        Exception[] all =
        [
            new StreamCoordException(ErrorCode.RequestTimedOut, "a", new OperationRefusedException(ErrorCode.NotCoordinator, "b")),
            new ZNodeException(ZNodeError.BadVersion, "a") { Results = [new ZNodeReply()] },
            new DeliveryFailedException(ErrorCode.NotEnoughReplicas, "a", mayBeWritten: true, new TimeoutException()),
            new AmbiguousKeyException("orders", [1, 2]),
            new AppendConflictException(partition, new Offset(7), "a"),
            new DamagedRecordsException(partition, new Offset(7), new Offset(9), "a"),
            new OffsetGoneException(partition, new Offset(7), new Offset(9)),
            new ProducerFencedException(ErrorCode.ProducerFenced, "billing", "a"),
            new TransactionFailedException(ErrorCode.InvalidTxnState, "a"),
            new UnreadableRecordException(default, "a"),
        ];
        using ServiceProvider services = new ServiceCollection()
            .AddSerializer(types => types.AddAssembly(typeof(StreamCoordClient).Assembly).AddAssembly(typeof(AppendRequest).Assembly))
            .BuildServiceProvider();
        Serializer serializer = services.GetRequiredService<Serializer>();

        Assert.All(all, sent =>
        {
            Exception? received = serializer.Deserialize<Exception>(serializer.SerializeToArray(sent));
            Assert.IsType(sent.GetType(), received);
            Assert.Equal(sent.InnerException?.GetType(), received.InnerException?.GetType());
            Assert.All(
                sent.GetType().GetProperties().Where(property => property.Name is not ("InnerException" or "Record" or "Data")),
                property => Assert.Equivalent(property.GetValue(sent), property.GetValue(received))
            );
        });
        Assert.DoesNotContain(
            new[] { typeof(StreamCoordClient), typeof(StreamCoordException) }.SelectMany(type => type.Assembly.GetExportedTypes()),
            type => type.IsSubclassOf(typeof(Exception)) && !type.IsDefined(typeof(GenerateSerializerAttribute), false)
        );
    }
}
