namespace StreamCoord.Grains.Cluster;

/// <summary>Makes the random ids that can decide an order, such as those of topics and members. The simulator seeds them.</summary>
internal delegate Guid IdSource();
