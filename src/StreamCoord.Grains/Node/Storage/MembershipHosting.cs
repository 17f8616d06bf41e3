namespace StreamCoord.Grains.Storage;

/// <summary>Configures cluster membership through the shared database.</summary>
internal static class MembershipHosting
{
    /// <summary>
    /// Stores membership in <paramref name="database"/>, which must be PostgreSQL. The caller closes it after the silo stops.
    /// </summary>
    public static ISiloBuilder UseSharedMembership(this ISiloBuilder silo, Database database)
    {
        Invariant.Holds(!database.IsBlocking);
        return silo.UseAdoNetClustering(options => (options.Invariant, options.DataSource) = (database.OrleansInvariant, database.Source));
    }
}
