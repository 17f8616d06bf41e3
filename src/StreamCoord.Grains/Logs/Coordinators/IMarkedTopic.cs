using StreamCoord.Partitions;

namespace StreamCoord.Grains.Coordinators;

/// <summary>
/// An internal topic whose coordinator writes transaction markers itself, to apply them to its in-memory view in log order.
/// </summary>
internal interface IMarkedTopic
{
    /// <summary>The topic.</summary>
    string TopicName { get; }

    /// <summary>Writes a marker to a partition. On success, it is durable and applied to the view.</summary>
    Task<MarkerReply> WriteMarkerAsync(int partition, ProducerMarker marker);
}
