using System.Numerics;
using AkkaKv.Api;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.ValueGeneration;

namespace AkkaKv.EntityFrameworkCore;

/// <summary>Adapts the <see cref="IIdGenerator"/> of an entity's context to EF Core.</summary>
internal sealed class IdValueGenerator<T>(Func<DbContext, IIdGenerator> generatorOf) : ValueGenerator<T>
    where T : IBinaryInteger<T>
{
    public override bool GeneratesTemporaryValues => false;

    // Add is synchronous, so it blocks while the generator waits for the cluster, as it does with EF Core's own HiLo.
    public override T Next(EntityEntry entry) => NextAsync(entry).AsTask().GetAwaiter().GetResult();

    public override async ValueTask<T> NextAsync(EntityEntry entry, CancellationToken cancellationToken = default) =>
        T.CreateChecked(await generatorOf(entry.Context).NextAsync(cancellationToken).ConfigureAwait(false));
}
